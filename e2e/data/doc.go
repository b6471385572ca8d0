// Package data tests tables of synod:db on real nodes, and the recipes of the manual.
package data
