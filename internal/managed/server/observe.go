package server

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"

	"synod/internal/base/glob"
	"synod/internal/managed/azure"
	"synod/internal/managed/model"
	"synod/internal/managed/telemetry"
)

// logs responds to GET …/logs with the log lines of a network's nodes, including removed nodes.
func (r *running) logs(ctx context.Context, n model.Network, query url.Values) (*azure.LogPage, error) {
	q := telemetry.Query{Level: query.Get("level"), Tag: query.Get("tag"), Contains: query.Get("contains")}
	if q.Level != "" && !telemetry.IsLevel(q.Level) {
		return nil, invalidParameter("level", "Unknown level. Use trace, debug, info, fail or fatal.")
	}
	var err error
	if text := query.Get("limit"); text != "" {
		if q.Limit, err = strconv.Atoi(text); err != nil || q.Limit < 1 || q.Limit > telemetry.LinesMax {
			return nil, invalidParameter("limit", fmt.Sprintf("Invalid limit. Use a number of lines from 1 to %d.", telemetry.LinesMax))
		}
	}
	if q.After, err = telemetry.ParseCursor(query.Get("cursor")); err != nil {
		return nil, invalidParameter("cursor", "Invalid cursor. Use a cursor that this server returned.")
	}
	files, err := r.networks.LogFiles(ctx, n)
	if err != nil {
		return nil, err
	}
	if node := query.Get("node"); node != "" {
		ordinal, err := strconv.Atoi(node)
		if err != nil || files[ordinal] == "" {
			return nil, invalidParameter("node", fmt.Sprintf("Node %.20q has no log.", node))
		}
		files = map[int]string{ordinal: files[ordinal]}
	}
	lines, next, err := telemetry.Read(files, q)
	if err != nil {
		return nil, err
	}
	if lines == nil {
		lines = []telemetry.Line{}
	}
	return &azure.LogPage{Value: lines, Cursor: next.String()}, nil
}

// logFiles returns the newest log file of each node of a network, by ordinal.
func (r *running) logFiles(network string) (map[int]string, error) {
	names, err := glob.In(filepath.Dir(r.driver.LogFile(network, 0)), "*.log")
	if err != nil {
		return nil, err
	}
	files := map[int]string{}
	for _, name := range names {
		if ordinal, err := strconv.Atoi(strings.TrimSuffix(filepath.Base(name), ".log")); err == nil {
			files[ordinal] = name
		}
	}
	return files, nil
}

// allLogs returns the result of logFiles for all networks.
func (r *running) allLogs(ctx context.Context) (map[string]map[int]string, error) {
	networks, err := r.driver.Networks(ctx)
	if err != nil {
		return nil, err
	}
	all := map[string]map[int]string{}
	for _, network := range networks {
		if all[network], err = r.logFiles(network); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// exportLogs exports nodes' log lines until ctx ends, if the configuration names a receiver.
func (r *running) exportLogs(ctx context.Context) error {
	if r.exporter == nil {
		<-ctx.Done()
		return nil
	}
	return r.exporter.Run(ctx)
}

// invalidParameter refuses a request for a parameter of its query.
func invalidParameter(name, message string) error {
	return &azure.Error{Status: http.StatusBadRequest, Code: azure.CodeInvalidParameter, Target: name, Message: message}
}
