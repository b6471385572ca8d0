// Package reverseproxy runs the configurations of docs/operate/networking.md with the real nginx and
// HAProxy, which tools/needs unpacks.
package reverseproxy
