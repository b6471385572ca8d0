package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/evanw/esbuild/pkg/api"
)

// zoneData replaces two large JSON files of packages with the compact forms that src/intl/data.d.ts describes.
var zoneData = api.Plugin{Name: "zones", Setup: func(b api.PluginBuild) {
	replaceJSON(b, `cldr-bcp47.bcp47.timezone\.json$`, zoneNames)
	replaceJSON(b, `moment-timezone.data.packed.latest\.json$`, zoneHistories)
}}

func replaceJSON(b api.PluginBuild, filter string, compact func(file string) (any, error)) {
	b.OnLoad(api.OnLoadOptions{Filter: filter}, func(args api.OnLoadArgs) (api.OnLoadResult, error) {
		value, err := compact(args.Path)
		if err != nil {
			return api.OnLoadResult{}, err
		}
		text, err := json.Marshal(value)
		return api.OnLoadResult{Contents: new(string(text)), Loader: api.LoaderJSON}, err
	})
}

func readJSON(file string, into any) error {
	text, err := os.ReadFile(file) //nolint:gosec // a package of the lock file
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

func zoneNames(file string) (any, error) {
	var cldr struct {
		Keyword struct {
			U struct{ TZ map[string]any }
		}
	}
	if err := readJSON(file, &cldr); err != nil {
		return nil, err
	}
	var zones []string
	for id, entry := range cldr.Keyword.U.TZ {
		fields, _ := entry.(map[string]any) // two entries describe the list itself
		names, _ := fields["_alias"].(string)
		if names != "" && id != "unk" {
			zones = append(zones, names)
		}
	}
	tz, err := readTZData(tzdataFile)
	if err != nil {
		return nil, err
	}
	slices.Sort(zones)
	all := ", " + strings.Join(zones, " , ") + " "
	for _, name := range tz.names() {
		if !strings.Contains(all, " "+name+" ") {
			return nil, fmt.Errorf("the package cldr-bcp47 lacks the time zone %s: update it", name)
		}
	}
	return all, nil
}

var tzdataFile = filepath.Join(toolDir, "node_modules/moment-timezone/data/packed/latest.json")

// tzdata is IANA's database in the packed format of moment-timezone.
type tzdata struct {
	Version string
	Zones   []string // the name, and then the fields that unpack reads, with | between them
	Links   []string // a zone's name, |, and another name for it
}

func readTZData(file string) (tzdata, error) {
	var tz tzdata
	err := readJSON(file, &tz)
	return tz, err
}

func (tz tzdata) names() []string {
	var names []string
	for _, zone := range tz.Zones {
		name, _, _ := strings.Cut(zone, "|")
		names = append(names, name)
	}
	for _, link := range tz.Links {
		names = append(names, strings.Split(link, "|")...)
	}
	return names
}

func zoneHistories(file string) (any, error) {
	tz, err := readTZData(file)
	if err != nil {
		return nil, err
	}
	histories := map[string]string{}
	for _, zone := range tz.Zones {
		name, _, _ := strings.Cut(zone, "|")
		histories[name], err = encodeHistory(unpack(zone))
		if err != nil {
			return nil, fmt.Errorf("time zone %s: %w", name, err)
		}
	}
	links := map[string]string{}
	for _, link := range tz.Links {
		zone, name, _ := strings.Cut(link, "|")
		links[name] = zone
	}
	return map[string]any{"histories": histories, "links": links}, nil
}
