// Package needs says what an application needs from a node, and which releases lack it. The build,
// the command line and the managed service share it.
//
// It prevents mistakes and is no defence: a node states its own version. A node responds
// with 500 to what it lacks.
package needs
