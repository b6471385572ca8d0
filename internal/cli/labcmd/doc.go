// Package labcmd has synod bench and synod sim. It builds only on Linux, without the tag nonodes.
//
// Goroutines: sim starts one for each worker process.
package labcmd
