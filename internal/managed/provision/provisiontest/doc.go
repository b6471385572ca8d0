// Package provisiontest has what the tests of provision and its packages share: observed states in a short
// notation, and fake nodes.
package provisiontest
