package main

import (
	"errors"
	"regexp"
)

// QuickJS keeps a long concatenation as a rope. A rope has the tag -6 and a flat string -7, and two comparisons of
// QuickJS-ng 0.19 forget the rope.
var ropeMends = []struct {
	place *regexp.Regexp
	with  string
}{
	// js_eq_slow found a rope to differ from an equal flat string. This is QuickJS-ng's fix for its issue 2098.
	{
		regexp.MustCompile(`if (v1 == v7) \{(\s+t17 := m\.fn236\(v4, v3, int32\(0\)\))`),
		"if $1 || uint32(v1+7) < 2 && uint32(v7+7) < 2 {$2",
	},
	// js_relational_slow rounded a rope to a float before it compared the rope with a BigInt. From this line on, it uses
	// its copies of the two tags only to choose a conversion, and each conversion reads ropes.
	{
		regexp.MustCompile(`var p20 int32\s+if i32_shl\(int32\(1\), v1\)&int32\(263\) == 0 \{`),
		"if v1 == -6 {\nv1 = -7\n}\nif v6 == -6 {\nv6 = -7\n}\n$0",
	},
}

func mendComparisons(source []byte) ([]byte, error) {
	for _, mend := range ropeMends {
		places := mend.place.FindAllIndex(source, 2)
		if len(places) != 1 {
			return nil, errors.New("the engine's code for == or < has changed: if TestLongStringsCompareLikeShortOnes passes without compare.go, delete that file")
		}
		source = mend.place.ReplaceAll(source, []byte(mend.with))
	}
	return source, nil
}
