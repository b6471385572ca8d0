// Package year lets the events of a year happen to a managed network within minutes, on the real binaries.
// docs/internals/testing.md says how to run it.
//
// Reading order: plan_test.go (a seed becomes a list of events), year_test.go (the run, and the checks after each
// event), events_test.go and changes_test.go (the events), members_test.go and votes_test.go (how members live),
// people_test.go (what else they may have to do), and actions_test.go (which counts that). world_test.go founds the network,
// and machine_test.go, disk_test.go, clock_test.go and store_test.go are what the events break.
// The judge is package observer.
package year
