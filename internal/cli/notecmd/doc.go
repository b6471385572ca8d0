// Package notecmd publishes and shows members' notes on a proposal: comments, and the statements of synod app verify.
// It has the commands synod proposal comment and synod app ci-key.
package notecmd
