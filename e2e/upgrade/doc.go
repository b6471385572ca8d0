// Package upgrade takes real processes from each release to this build and back, while a user writes.
//
// Reading order: the scripts run (nodes and the managed service), founders (charters across releases) and build.
package upgrade
