// Package sharedstate tells the build whether other files can change what the functions of a table return.
//
// The source of a table is the file that declares it, and all that this imports. An index by a function serves as long
// as its source is unchanged. But other files could change a variable or an object that the function uses. So:
//   - If another file plainly changes such a value, the table is refused: that may happen in only some requests.
//   - If another file can reach such a value, the source is the whole application.
//
// It finds mistakes, and is no defence against code that is written to deceive. It does no I/O.
//
// Reading order: statements.go, state.go.
package sharedstate
