// Package keepercmd has the commands of synod keeper. Package keeper decides and acts. This package reads
// the flags, and calls the member by the loop, the webhook and the metrics of package monitorcmd.
//
// Reading order: keeper.go, setup.go, run.go, member.go.
package keepercmd
