package app_test

import (
	"fmt"

	"synod/app"
	"synod/internal/store/kv"
)

var invoices = app.MapOf[app.Tuple, string]("invoices") // by seller and number

func newestInvoices(tx app.Tx, seller, cursor string) (app.Page[app.Tuple, string], error) {
	return invoices.List(tx, app.ListOptions[app.Tuple]{
		Prefix: &app.Tuple{seller}, Reverse: true, Limit: 2, After: cursor,
	})
}

func ExampleMap_List() {
	tx := kv.New().Begin() // in a handler: c.Tx()
	defer tx.Release()
	for _, key := range []app.Tuple{{"north", 9}, {"north", 10}, {"north", 11}, {"south", 1}} {
		if err := invoices.Put(tx, key, "open"); err != nil {
			panic(err)
		}
	}
	first, err := newestInvoices(tx, "north", "")
	fmt.Println(first.Items, err)
	second, err := newestInvoices(tx, "north", first.Cursor)
	fmt.Println(second.Items, err)
	// Output:
	// [{[north 11] open} {[north 10] open}] <nil>
	// [{[north 9] open}] <nil>
}
