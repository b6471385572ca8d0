// Package appdiff compares two JavaScript applications, from a bundle, a proposal or a service: the
// properties of their endpoints, and their modules and stated sources line by line. PlanMigration
// also loads both, to say what happens to the tables and jobs of synod:db.
//
// The package starts no goroutine.
package appdiff
