// Package tuple has the encoding of FoundationDB's tuple layer, with each number as a double. Its bytes sort as the
// tuples do. Applications in Go (app.Tuple) and in JavaScript (synod:db) make their keys with it.
package tuple
