package js

import (
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha1" //nolint:gosec // crypto.subtle has it, for protocols such as TOTP
	"crypto/sha256"
	"crypto/sha512"
	"hash"
	"math"
)

// symmetricOps are ccf.symmetric, on which the crypto.subtle of bundles runs. Their results depend only
// on their arguments, so a snapshot may keep them. Their errors show no text and no bytes of an argument.
//
// They must accept and refuse the same as the code for CCF's nodes in tools/web-api/src/lib/symmetric.ts.
var symmetricOps = []hostOp{
	{"symmetric.digest", 2, symmetricDigest},
	{"symmetric.hmac", 3, symmetricHMAC},
	{"symmetric.verifyHmac", 4, symmetricVerifyHMAC},
	{"symmetric.hkdf", 5, symmetricHKDF},
	{"symmetric.pbkdf2", 5, symmetricPBKDF2},
	{"symmetric.encrypt", 5, func(v *vm, _ *call, a args) (value, bool) { return v.crypt(a, encryptions) }},
	{"symmetric.decrypt", 5, func(v *vm, _ *call, a args) (value, bool) { return v.crypt(a, decryptions) }},
}

var symmetricHashes = map[string]func() hash.Hash{
	"SHA-1": sha1.New, "SHA-256": sha256.New, "SHA-384": sha512.New384, "SHA-512": sha512.New,
}

// symmetricArgs checks that there are count arguments, and reads the name of an algorithm and the buffers
// after it. The buffers are no copies, which would lie outside the script's heap: they are valid until the
// engine next allocates or runs a script. false means that it threw.
func (v *vm) symmetricArgs(a args, count, buffers int) (name string, views [][]byte, ok bool) {
	if !a.want(count) {
		return "", nil, false
	}
	name, ok = v.text(a.at(0)) // first, because it may run a script
	if !ok {
		return "", nil, false
	}
	views = make([][]byte, buffers)
	for i := range views {
		views[i], ok = v.bufferView(a.at(1 + i))
		if !ok {
			v.throw(typeError, wantBuffer)
			return "", nil, false
		}
	}
	return name, views, true
}

// hashArgs is symmetricArgs for the name of a hash.
func (v *vm) hashArgs(a args, count, buffers int) (newHash func() hash.Hash, views [][]byte, ok bool) {
	name, views, ok := v.symmetricArgs(a, count, buffers)
	if !ok {
		return nil, nil, false
	}
	newHash, ok = symmetricHashes[name]
	if !ok {
		v.throw(rangeError, "unsupported hash, supported: SHA-1, SHA-256, SHA-384, SHA-512")
	}
	return newHash, views, ok
}

// countArg reads a whole number from least to most; false means that it threw. It converts nothing,
// because a conversion can run a script.
func (v *vm) countArg(x value, what string, least, most int64) (int, bool) {
	f, ok := numberOf(x)
	if !ok || f != math.Trunc(f) || f < float64(least) || f > float64(most) {
		v.throw(rangeError, "%s must be a whole number from %d to %d", what, least, most)
		return 0, false
	}
	return int(f), true
}

// sum returns the digest or the HMAC of data.
func (v *vm) sum(h hash.Hash, data []byte) []byte {
	w := work{v: v}
	w.write(h, data)
	return h.Sum(nil)
}

// bufferOrError is the end of a function that returns bytes.
func (v *vm) bufferOrError(b []byte, err error) (value, bool) {
	if err != nil {
		return v.throw(rangeError, "%s", err)
	}
	return owned(v.newBuffer(b))
}

func symmetricDigest(v *vm, _ *call, a args) (value, bool) {
	newHash, in, ok := v.hashArgs(a, 2, 1)
	if !ok {
		return valExc, false
	}
	return owned(v.newBuffer(v.sum(newHash(), in[0])))
}

func symmetricHMAC(v *vm, _ *call, a args) (value, bool) {
	newHash, in, ok := v.hashArgs(a, 3, 2)
	if !ok {
		return valExc, false
	}
	key, data := in[0], in[1]
	return owned(v.newBuffer(v.sum(hmac.New(newHash, key), data)))
}

func symmetricVerifyHMAC(v *vm, _ *call, a args) (value, bool) {
	newHash, in, ok := v.hashArgs(a, 4, 3)
	if !ok {
		return valExc, false
	}
	key, data, claimed := in[0], in[1], in[2]
	return boolValue(hmac.Equal(v.sum(hmac.New(newHash, key), data), claimed)), true
}

// hkdfBlocksMax is how many outputs of the hash HKDF can derive (RFC 5869, section 2.3).
const hkdfBlocksMax = 255

func symmetricHKDF(v *vm, _ *call, a args) (value, bool) {
	newHash, in, ok := v.hashArgs(a, 5, 3)
	if !ok {
		return valExc, false
	}
	length, ok := v.countArg(a.at(4), "the length in bytes", 0, int64(hkdfBlocksMax*newHash().Size()))
	if !ok {
		return valExc, false
	}
	secret, salt, info := in[0], in[1], in[2]
	return v.bufferOrError(hkdf.Key(v.watched(newHash), secret, salt, bytesAsString(info), length))
}

// iterationsMax is the largest count that the web's API allows. The time limit ends far smaller ones.
const iterationsMax = 1<<32 - 1

func symmetricPBKDF2(v *vm, c *call, a args) (value, bool) {
	newHash, in, ok := v.hashArgs(a, 5, 2)
	if !ok {
		return valExc, false
	}
	iterations, ok := v.countArg(a.at(3), "iterations", 1, iterationsMax)
	if !ok {
		return valExc, false
	}
	// Go allocates the whole result before it begins, so one that cannot fit the heap is refused here.
	length, ok := v.countArg(a.at(4), "the length in bytes", 1, min(c.limits.HeapBytes, heapMax))
	if !ok {
		return valExc, false
	}
	password, salt := in[0], in[1]
	return v.bufferOrError(pbkdf2.Key(v.watched(newHash), bytesAsString(password), salt, iterations, length))
}
