// Package cosetest signs governance messages for tests, also with headers that no client would send.
package cosetest
