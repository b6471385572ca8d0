// Package deploy has no code. Its tests run the scripts that start three nodes in a cloud.
package deploy
