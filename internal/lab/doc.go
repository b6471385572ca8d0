// Package lab has tools that test and measure Synod: simulated services, load, and a check
// of the responses that clients received. No code that runs in production imports them.
//
// Its packages may import everything except managed and cli.
//
// Begin with sim. It runs the real replication on a simulated clock, network and disk.
package lab
