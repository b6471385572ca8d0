// Package upgrade takes real processes from each release to this build and back, while a user writes.
//
// Reading order: the scripts run (nodes and the managed service), founders (charters across releases),
// keepers (members, keepers and a user of two releases, through recoveries) and build.
package upgrade
