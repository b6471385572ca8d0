// Package dist embeds the portal's files and the manual, which `make portal` writes into this directory.
// A fresh checkout has only missing.html, which says so. A build with the tag noportal has no files.
//
// Only the main packages of synod and synod-operator import this package, and they pass the files down.
// One changed sentence in the manual changes this package, and Go then runs the tests of each importer again.
package dist
