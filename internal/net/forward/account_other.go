//go:build !linux

package forward

import (
	"errors"
	"net"
)

// KnowsAccounts says whether CheckAccount can succeed on this system.
const KnowsAccounts = false

// CheckAccount fails on this system.
func CheckAccount(net.Conn) error { return errors.New("only Linux names the account of a caller") }
