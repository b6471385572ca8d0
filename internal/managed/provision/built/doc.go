// Package built has the applications with which a managed network can start. make examples builds them
// into this directory. A founder's command line needs them for its charter, also on systems for which
// package provision does not compile.
package built
