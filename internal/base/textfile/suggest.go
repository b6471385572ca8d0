package textfile

import "strings"

// Suggest returns what to add to the message about an unknown key: the key that was probably
// meant, or else all keys of its object. here has these keys, and everywhere the paths of all keys
// of the file, with dots between their parts.
func Suggest(key string, here, everywhere []string) string {
	near, nearBy := nearest(key, here)
	far, farBy := nearest(key, everywhere)
	switch {
	case far != nil && (near == nil || farBy == 0 && nearBy > 0):
		return "; did you mean " + strings.Join(far, " or ") + "?"
	case near != nil:
		return "; did you mean " + strings.Join(near, " or ") + "?"
	case len(here) == 0:
		return ""
	}
	return "; known here: " + strings.Join(here, ", ")
}

// nearest returns the paths whose last part is most like a key, and their distance from it. It
// returns nil if none is similar. Case and the signs between words make no difference.
func nearest(key string, paths []string) (found []string, best int) {
	bare := strings.NewReplacer("_", "", "-", "", " ", "")
	key = strings.ToLower(bare.Replace(key))
	for _, path := range paths {
		name := strings.ToLower(bare.Replace(path[strings.LastIndexByte(path, '.')+1:]))
		if len(key) > 4*len(name) {
			continue
		}
		d := distance(key, name)
		part := min(len(key), len(name)) >= 4 && (strings.Contains(name, key) || strings.Contains(key, name))
		switch {
		case d > max(len(key), len(name))/3 && !part:
		case found == nil || d < best:
			found, best = []string{path}, d
		case d == best:
			found = append(found, path)
		}
	}
	return found, best
}

// distance counts the letters to add, remove, replace or swap to turn a into b.
func distance(a, b string) int {
	rows := make([][]int, len(a)+1)
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
		for j := range rows[i] {
			switch {
			case i == 0 || j == 0:
				rows[i][j] = i + j
			case a[i-1] == b[j-1]:
				rows[i][j] = rows[i-1][j-1]
			default:
				rows[i][j] = 1 + min(rows[i-1][j], rows[i][j-1], rows[i-1][j-1])
				if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
					rows[i][j] = min(rows[i][j], 1+rows[i-2][j-2])
				}
			}
		}
	}
	return rows[len(a)][len(b)]
}
