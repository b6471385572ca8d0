// Package guides follows the manual's first guides as a new user does: in an empty directory, with only the
// programs that a page asks for. It compares what each block of commands prints with what the page shows.
package guides
