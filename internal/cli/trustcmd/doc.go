// Package trustcmd has the command synod trust, which writes trust files and shows what members have
// signed. Its subcommand sign is in package recoverycmd, because it shares the flags of a recovery's check.
package trustcmd
