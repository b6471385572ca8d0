package ledgerapp

import (
	"cmp"
	"encoding/base64"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"synod/app"
	"synod/internal/ledgerapp/wire"
)

type sized struct {
	Size uint32 `query:"maxpagesize,optional"`
}

func (s sized) sizeOr(usual int) int { return cmp.Or(int(min(s.Size, wire.PageMax)), usual) }

// paged selects a page of a list of names.
type paged struct {
	sized
	Start string `query:"continuationToken,optional"` // the first name
}

// names returns a page of the keys that have a prefix in any of the maps, without that prefix.
func (p paged) names(c *app.Context, prefix string, maps ...string) (names []string, nextLink string) {
	names, size := []string{}, p.sizeOr(wire.PageMax)
	for _, m := range maps {
		enough := len(names) + size + 1
		c.Tx().Range(m, []byte(prefix+p.Start), []byte(prefix+"\xff"), func(key, _ []byte) bool {
			names = append(names, string(key[len(prefix):]))
			return len(names) < enough
		})
	}
	slices.Sort(names)
	if names = slices.Compact(names); len(names) <= size {
		return names, ""
	}
	return names[:size], linkWith(c, "continuationToken", names[size])
}

// encodedSuffix ends the name of a parameter whose value is in base64url. Release 1.1.1 of Azure's Python SDK
// decodes the query of a link and does not encode it again. After a name with &, it would read another collection.
const encodedSuffix = ".base64"

var plainValue = regexp.MustCompile(`^[\w.:-]*$`)

// linkWith returns the target of the request, with one parameter set.
func linkWith(c *app.Context, changed, to string) string {
	var query []string
	for _, name := range []string{
		"api-version", "collectionId", "allCollections", "tag", "fromTransactionId", "toTransactionId", "order", "maxpagesize", "continuationToken",
		"writer", "since", "until", "digest", "expiry",
	} {
		value, _ := c.Query(name)
		if name == changed {
			value = to
		}
		if !plainValue.MatchString(value) {
			name, value = name+encodedSuffix, base64.RawURLEncoding.EncodeToString([]byte(value))
		}
		if value != "" {
			query = append(query, name+"="+value)
		}
	}
	return c.Prefix + c.Endpoint.Path + "?" + strings.Join(query, "&")
}

// decodeLink undoes the encoding of linkWith. checkQuery refuses what stays encoded.
func decodeLink(query string) string {
	if !strings.Contains(query, encodedSuffix+"=") {
		return query
	}
	parts := strings.SplitN(query, "&", parametersMax+1)
	for i, part := range parts {
		name, encoded, _ := strings.Cut(part, "=")
		value, err := base64.RawURLEncoding.DecodeString(encoded)
		if name, ok := strings.CutSuffix(name, encodedSuffix); ok && err == nil {
			parts[i] = name + "=" + url.QueryEscape(string(value))
		}
	}
	return strings.Join(parts, "&")
}
