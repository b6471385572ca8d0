// Package refpage keeps the pages of docs/reference equal to the code. For each page, a
// test in the package with the described code builds the text and calls [Keep]. `make tidy`
// runs these tests with -update, which writes the pages.
//
// Only tests import it.
//
// Reading order: refpage.go, markdown.go.
package refpage
