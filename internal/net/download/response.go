package download

import (
	"fmt"
	"io"
	"net/http"
	"strings"
)

// MismatchError means that a response is not the requested part of the file. The bytes so far may belong
// to another file, so the caller must discard them.
type MismatchError struct{ error }

func mismatch(format string, args ...any) error { return MismatchError{fmt.Errorf(format, args...)} }

// extent returns the position of a response's first byte, the position after its last, and the file's
// size. The last two are negative if the response does not say.
//
// In "bytes 0-99/1000", HTTP includes byte 99, but CCF's older route for snapshots excludes it. The
// header does not show which is meant. So end is an upper bound, and the next request begins after the
// bytes that have really arrived.
func extent(resp *http.Response) (start, end, size int64, err error) {
	if resp.StatusCode == http.StatusOK {
		return 0, resp.ContentLength, resp.ContentLength, nil
	}
	var last int64
	text := resp.Header.Get("content-range")
	_, err = fmt.Sscanf(text, "bytes %d-%d/%d", &start, &last, &size)
	end = min(last, size-1) + 1
	if err != nil || start < 0 || start >= end || last < start || last > size || resp.ContentLength > end-start {
		return 0, 0, 0, mismatch("content-range %.100q does not match a body of %d bytes", text, max(resp.ContentLength, 0))
	}
	return start, end, size, nil
}

// Refusal closes a response without the requested data, and returns its status and the start of its text.
func Refusal(resp *http.Response) error {
	text, _ := io.ReadAll(io.LimitReader(resp.Body, 300)) // the status says enough without it
	_ = resp.Body.Close()
	return fmt.Errorf("status %d: %s", resp.StatusCode, strings.ToValidUTF8(string(text), ""))
}
