// Copyright (c) 2026, dbfleet contributors
// GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
// SPDX-License-Identifier: GPL-3.0-or-later

// Prints what Tx.Check finds in a bolt file, or "OK". Debian has the library, but not its command.
package main

import (
	"fmt"
	"log"
	"os"

	"go.etcd.io/bbolt"
)

func main() {
	db, err := bbolt.Open(os.Args[1], 0600, &bbolt.Options{ReadOnly: true})
	if err != nil {
		log.Fatal(err)
	}
	tx, err := db.Begin(false)
	if err != nil {
		log.Fatal(err)
	}
	for problem := range tx.Check() {
		log.Fatal(problem)
	}
	fmt.Println("OK")
}
