// Package origins has the form in which an application names the web origins whose pages may call it.
package origins
