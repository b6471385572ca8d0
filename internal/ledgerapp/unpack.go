package ledgerapp

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"strings"
	"sync/atomic"

	"synod"
	"synod/app"
	"synod/internal/node/memory"
)

const (
	// batchBytesMax is the size of a batch, as it is sent and after it is unpacked.
	batchBytesMax = 6 << 20

	gzipMagic = "\x1f\x8b"
)

var errNoRoom = errors.New("no memory for unpacked batches")

// unpacker undoes the content encoding of batches.
type unpacker struct{ held atomic.Int64 }

// unpackedMax returns the size of all unpacked batches in a node. Its memory for clients counts only what they send.
func unpackedMax() int64 {
	budget, _ := memory.Find() // the node logs the error
	return budget.Unpacked
}

// unpacked is a body whose bytes count in an unpacker.
type unpacked struct {
	in   *unpacker
	text []byte
}

// Write appends to the text, if the node has room.
func (u *unpacked) Write(p []byte) (int, error) {
	size := int64(len(p))
	if u.in.held.Add(size) > unpackedMax() {
		u.in.held.Add(-size)
		return 0, errNoRoom
	}
	u.text = append(u.text, p...)
	return len(p), nil
}

func (u *unpacked) release() { u.in.held.Add(-int64(len(u.text))) }

// unpack returns the body of a batch. The caller must call release, also after an error.
func (u *unpacker) unpack(req *app.Request) (body []byte, release func(), refused *synod.Error) {
	out := &unpacked{in: u}
	switch encoding := encodingOf(req.Header); encoding {
	case "", "identity":
		body = req.Body
		if bytes.HasPrefix(body, []byte(gzipMagic)) {
			refused = badBatch("the body is compressed with gzip. Add the header content-encoding: gzip.")
		}
	case "gzip", "x-gzip":
		refused = out.gunzip(req.Body)
		body = out.text
	default:
		refused = synod.Errorf(415, synod.CodeUnsupportedContentType, "Nothing was written: the content-encoding is %.40q. Use gzip, or none.", encoding)
	}
	if len(body) > batchBytesMax {
		refused = synod.Errorf(413, synod.CodeRequestBodyTooLarge,
			"Nothing was written: the batch has more than %d bytes without compression. Send smaller batches.", batchBytesMax)
	}
	return body, out.release, refused
}

// gunzip stops at the first byte past the limit.
func (u *unpacked) gunzip(packed []byte) *synod.Error {
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err == nil {
		_, err = io.Copy(u, io.LimitReader(r, batchBytesMax+1))
	}
	switch {
	case errors.Is(err, errNoRoom):
		return synod.Errorf(503, synod.CodeNodeBusy, "Nothing was written: the node has %d bytes of unpacked batches in progress. Retry later.", unpackedMax())
	case err != nil:
		return badBatch("the content-encoding is gzip, but the body is not whole and intact gzip data (%s).", err)
	}
	return nil
}

// encodingOf returns all content encodings of a request, as one list.
func encodingOf(h app.Header) string {
	var all []string
	for _, f := range h {
		if f.Name == "content-encoding" {
			all = append(all, strings.ToLower(f.Value))
		}
	}
	return strings.Join(all, ", ")
}
