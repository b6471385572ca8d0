// Package jsonwalk reads the keys and values of a JSON text as they are written.
//
// encoding/json takes the last of two equal keys, and matches keys in any case. Other parsers take
// the first, or only the exact key. One signed text could then mean two things, so strict readers
// must see each key. jsontext.Decoder shows them too, but it is allocated for each text and checks the syntax
// again, and applications read a body in each request.
//
// The syntax is left to encoding/json: a [Walker] is only for text that it has accepted.
package jsonwalk
