package upgrades

import (
	"context"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"synod/internal/govwire"
	"synod/internal/script/feedspec"
	"synod/internal/script/webapi"
)

// oldWebAPI has the modules in which 0.3.0 has built locales and forms. Their names are digests of their code.
var oldWebAPI = []string{webapi.Dir + "/shared-LNZNC4UB.js", webapi.Dir + "/shared-NALFLZ4C.js"}

// checkBundle reads only the modules' names and one small module, because an application can have many megabytes.
func (s *search) checkBundle(ctx context.Context) error {
	const resource = "service/javascript-modules"
	var modules govwire.List[struct {
		Name string `json:"moduleName"`
	}]
	err := s.Read(ctx, resource, &modules)
	if err != nil {
		return err
	}
	subtle, hasOldAPI := "", false
	for _, m := range modules.Value {
		name := strings.TrimPrefix(m.Name, "/")
		hasOldAPI = hasOldAPI || slices.Contains(oldWebAPI, name)
		if name == webapi.SubtleModule {
			subtle = m.Name
		}
	}
	if hasOldAPI {
		s.isOld = true
		s.add(WebAPI, "The application has the forms or locales of 0.3.0, which can give wrong values")
	}
	if subtle == "" {
		return nil
	}
	var source []byte
	err = s.Read(ctx, resource+"/"+url.PathEscape(subtle), &source)
	if err == nil && !webapi.CallsTheNode(string(source)) {
		s.isOld = true
		s.add(Subtle, "The application has the crypto.subtle of 0.3.0, which does not run in constant time")
	}
	return err
}

func (s *search) checkFeeds(ctx context.Context) error {
	var application struct {
		Endpoints map[string]map[string]struct{ OpenAPI json.RawMessage }
	}
	err := s.Read(ctx, "service/javascript-app?case=original", &application)
	isPrivate := func(name string) bool { return !strings.HasPrefix(name, "public:") }
	var paths []string
	for path, methods := range application.Endpoints {
		for _, e := range methods {
			feed, _ := feedspec.Of(e.OpenAPI) // nodes serve no malformed one
			if feed != nil && !feed.MakesEvents() && slices.ContainsFunc(feed.Maps, isPrivate) {
				paths = append(paths, path)
			}
		}
	}
	if len(paths) > 0 {
		s.add(Feeds, "A feed sends each follower all rows of private maps: %s", some(paths))
	}
	return err
}
