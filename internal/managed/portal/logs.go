package portal

import (
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"

	"synod/internal/managed/model"
)

const (
	// logTailMax bounds the part at the end of a log file that is read, in bytes.
	logTailMax = 256 << 10
	// logLinesMax bounds the lines of one node in a response.
	logLinesMax = 1000
)

// logLines has the last lines of one node's log.
type logLines struct {
	Ordinal int      `json:"ordinal"`
	Size    int64    `json:"size"` // offset after the last line: the next value of after
	Lines   []string `json:"lines"`
	Cut     bool     `json:"cut"` // earlier lines were left out
}

type nodeLogs struct {
	Logs []logLines `json:"logs"`
}

// logs responds with the last lines of the nodes' logs. The parameter node selects one node. With
// after, an offset in bytes, the response has only later lines.
func (p *Portal) logs(_ http.ResponseWriter, r *http.Request, n model.Network) (*nodeLogs, error) {
	q := r.URL.Query()
	after, _ := strconv.ParseInt(q.Get("after"), 10, 64) // 0 if it is missing
	out, files := []logLines{}, map[int]string(nil)
	if p.c.Logs != nil && !n.IsAttached() { // the files would be those of a deleted network
		var err error
		if files, err = p.c.Logs(r.Context(), n); err != nil {
			return nil, err
		}
	}
	for _, s := range n.Status.Nodes {
		if q.Get("node") != "" && q.Get("node") != strconv.Itoa(s.Ordinal) {
			continue
		}
		lines, err := tail(files[s.Ordinal], after)
		if err != nil {
			continue // the node has no log
		}
		lines.Ordinal = s.Ordinal
		out = append(out, lines)
	}
	return &nodeLogs{out}, nil
}

// tail returns the last lines of a log file after an offset.
//
// It does not use telemetry.Read, because the route promises another form: lines as the node wrote
// them, and a position that is a number. A telemetry.Position needs more than a number. A page that
// falls behind gets the newest lines here, while telemetry.Read returns the oldest unread ones.
func tail(name string, after int64) (logLines, error) {
	f, err := os.Open(name) //nolint:gosec // a file in the server's own directories
	if err != nil {
		return logLines{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return logLines{}, err
	}
	if after > info.Size() {
		after = 0 // the log was rotated, and the file is new
	}
	from := max(after, info.Size()-logTailMax, 0)
	b, err := io.ReadAll(io.NewSectionReader(f, from, max(info.Size()-from, 0)))
	if err != nil {
		return logLines{}, err
	}
	out := logLines{Size: from, Lines: []string{}, Cut: from > after}
	end := strings.LastIndexByte(string(b), '\n')
	if end < 0 {
		return out, nil
	}
	out.Size += int64(end) + 1
	lines := strings.Split(string(b[:end]), "\n")
	if out.Cut && from > 0 {
		lines = lines[1:] // the first line is incomplete
	}
	if len(lines) > logLinesMax {
		lines, out.Cut = lines[len(lines)-logLinesMax:], true
	}
	out.Lines = append(out.Lines, lines...)
	return out, nil
}
