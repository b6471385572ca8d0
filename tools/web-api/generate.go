package main

// With this line, go generate ./... prepares a clone as make generate does.
//go:generate go -C ../.. run ./tools/web-api
