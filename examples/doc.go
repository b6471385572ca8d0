// Package examples has the sources of the applications that synod app init offers as templates.
// It exists only because a package can embed no files outside its directory. Do not import it: it
// can change with each release.
package examples
