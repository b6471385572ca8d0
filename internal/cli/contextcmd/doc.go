// Package contextcmd is the command synod context. Package contexts has the file, and package command applies it.
package contextcmd
