package ledgerapp

import (
	"bytes"
	"compress/gzip"
	"io"
	"strings"
	"sync/atomic"

	"synod"
	"synod/app"
	"synod/internal/node/memory"
)

const (
	// batchBytesMax is the size of a batch, as it is sent and after it is unpacked. Vector's default of 10 MB
	// counts neither escapes nor separators, so its batches can be larger than that.
	batchBytesMax = 16 << 20

	gzipMagic = "\x1f\x8b"
)

// unpacker undoes the content encoding of batches.
type unpacker struct{ held atomic.Int64 }

// unpackedMax returns the size of all unpacked batches in a node. Its memory for clients counts only what they send.
func unpackedMax() int64 {
	budget, _ := memory.Find() // the node logs the error
	return budget.Unpacked
}

// reserve counts size bytes, if the node has room. One batch alone always has, so that a small node takes the largest.
func (u *unpacker) reserve(size int64) bool {
	held := u.held.Add(size)
	if held > unpackedMax() && held > size {
		u.held.Add(-size)
		return false
	}
	return true
}

// unpack returns the body of a batch. The caller must call release, also after an error.
func (u *unpacker) unpack(req *app.Request) (body []byte, release func(), refused *synod.Error) {
	release = func() {}
	switch encoding := encodingOf(req.Header); encoding {
	case "", "identity":
		body = req.Body
		if bytes.HasPrefix(body, []byte(gzipMagic)) {
			refused = badBatch("the body is compressed with gzip. Add the header content-encoding: gzip.")
		}
	case "gzip", "x-gzip":
		body, refused = u.gunzip(req.Body)
		size := int64(len(body))
		release = func() { u.held.Add(-size) }
	default:
		refused = synod.Errorf(415, synod.CodeUnsupportedContentType, "Nothing was written: the content-encoding is %.40q. Use gzip, or none.", encoding)
	}
	if len(body) > batchBytesMax {
		refused = batchTooLarge()
	}
	return body, release, refused
}

func batchTooLarge() *synod.Error {
	return synod.Errorf(413, synod.CodeRequestBodyTooLarge,
		"Nothing was written: the batch has more than %d bytes without compression. Send smaller batches.", batchBytesMax)
}

// gunzip returns a text that is reserved. It measures the text first, because one that grows needs twice its size.
func (u *unpacker) gunzip(compressed []byte) ([]byte, *synod.Error) {
	size, err := inflate(io.Discard, compressed)
	switch {
	case err != nil:
		return nil, badBatch("the content-encoding is gzip, but the body is not whole and intact gzip data (%s).", err)
	case size > batchBytesMax:
		return nil, batchTooLarge()
	case !u.reserve(size):
		return nil, synod.Errorf(503, synod.CodeNodeBusy, "Nothing was written: the node has no room for more than %d bytes of unpacked batches. Retry later.", unpackedMax())
	}
	text := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
	_, _ = inflate(text, compressed) // it has succeeded with the same bytes
	return text.Bytes(), nil
}

// inflate stops at the first byte past the limit.
func inflate(to io.Writer, compressed []byte) (int64, error) {
	r, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return 0, err
	}
	return io.Copy(to, io.LimitReader(r, batchBytesMax+1))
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
