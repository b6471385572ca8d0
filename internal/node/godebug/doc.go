// Package godebug removes http2debug from the variable GODEBUG when the process starts. With this
// setting, net/http and golang.org/x/net/http2 write all frames to standard error: requests, and
// the keys in the response to a joining node.
//
// These libraries read the variable in their init functions, so this package's must run earlier.
// Go initializes packages in the order of their import paths, each as soon as its imports are
// ready. net/http waits for packages below "vendor/", which come after this one and its imports.
// So import nothing here that needs those. Package httpd checks the result.
//
// Goroutines: none.
//
// Reading order: godebug.go.
package godebug
