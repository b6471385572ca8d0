package main

import (
	"bytes"
	"errors"
	"regexp"
)

// sameTags is the line of js_eq_slow that compares two values of one type. Only it calls the strict comparison there.
var sameTags = regexp.MustCompile(`if (v1 == v7) \{(\s+t17 := m\.fn236\(v4, v3, int32\(0\)\))`)

// mendEquality applies QuickJS-ng's fix for its issue 2098, which no release has yet. QuickJS keeps a long
// concatenation as a rope, which has another tag than a flat string, so == found equal strings to be different.
// The tags of strings are -7 and -6.
func mendEquality(source []byte) ([]byte, error) {
	mended := sameTags.ReplaceAll(source, []byte("if $1 || uint32(v1+7) < 2 && uint32(v7+7) < 2 {$2"))
	if bytes.Equal(mended, source) {
		return nil, errors.New("the engine's code for == has changed: if it is newer than QuickJS-ng 0.19.0, delete equal.go")
	}
	return mended, nil
}
