package filesync

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"synod"
	"synod/app"
	"synod/internal/consensus"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/snapshot"
)

// FileServer serves ledger chunks and snapshots.
type FileServer struct {
	FileServerDeps
	catchUp *CatchUp

	snapshotDigests, chunkDigests fileDigests
}

// FileServerDeps has what the FileServer uses of its node. All fields are required.
type FileServerDeps struct {
	Config    *config.Config
	Log       core.Logger
	Self      synod.NodeID
	State     *core.State
	Listeners *core.Listeners
	Store     *kv.Store
	Ledger    *ledger.Log
	Snapshots *snapshot.Dir
	Replica   *consensus.Replica
	Transact  core.Transact
	Roster    *core.Roster
	Locator   *core.Locator
}

// NewFileServer returns the server of this node's files.
func NewFileServer(catchUp *CatchUp, deps FileServerDeps) *FileServer {
	return &FileServer{FileServerDeps: deps, catchUp: catchUp}
}

// mayReadChunks allows access to the ledger for members, who may audit it, for trusted nodes,
// which fetch earlier files, and for all clients of an interface with LedgerChunkRead. Public maps are readable in the ledger,
// including those of an application.
func (s *FileServer) mayReadChunks(c *app.Context) error {
	if c.Caller.Policy == app.MemberCert.Name() || s.Listeners.Enables(c.Request.Interface, core.ReadChunks) || s.Roster.OfTrustedNode(c.Request.ClientCert) {
		return nil
	}
	return synod.Errorf(403, synod.CodeAuthorizationFailed,
		"Ledger chunks need a member's certificate, or an interface with %s in its enabled_operator_features.", core.ReadChunks)
}

// ListChunks lists the committed chunks that this node has, and the last committed entry. The node opens each file
// for its size, so a client of a long ledger asks for pages.
func (s *FileServer) ListChunks(c *app.Context) (*nodewire.LedgerChunks, error) {
	if err := s.mayReadChunks(c); err != nil {
		return nil, err
	}
	since, err := queryNumber(c, "since", false)
	if err != nil {
		return nil, err
	}
	asked, err := queryNumber(c, "limit", false)
	if err != nil {
		return nil, err
	}
	limit := math.MaxInt32
	if asked > 0 && asked < math.MaxInt32 {
		limit = int(asked)
	}
	out := &nodewire.LedgerChunks{Chunks: []nodewire.LedgerChunk{}, Committed: s.Replica.Committed().String()}
	for from := synod.SeqNo(since); len(out.Chunks) < limit; from = out.Next {
		names := s.Ledger.CommittedChunksFrom(from, limit-len(out.Chunks))
		if len(names) == 0 {
			out.Next = 0
			break
		}
		out.Chunks, err = s.appendChunks(out.Chunks, names)
		if err != nil {
			return nil, err
		}
		out.Next = names[len(names)-1].End + 1
	}
	return out, nil
}

// appendChunks adds the chunks whose files exist to a list.
func (s *FileServer) appendChunks(list []nodewire.LedgerChunk, names []ledger.Name) ([]nodewire.LedgerChunk, error) {
	for _, name := range names {
		f, err := s.openChunk(name.String())
		for errors.Is(err, ledger.ErrNotFound) { // without the file that has replaced it, the list would have a gap
			now, _ := s.Ledger.CommittedChunk(name.Start)
			if now.Pruned <= name.Pruned {
				break
			}
			name = now
			f, err = s.openChunk(name.String())
		}
		if errors.Is(err, ledger.ErrNotFound) {
			continue // an operator has moved it away
		}
		if err != nil {
			return nil, err
		}
		list = append(list, nodewire.LedgerChunk{Name: f.name, Start: name.Start, End: name.End, Size: f.size})
	}
	return list, nil
}

// ServeFindChunk redirects to the chunk with an entry. If this node lacks it, it redirects to
// another node: for older entries to the next node, and for newer ones to the primary,
// which completes chunks first.
func (s *FileServer) ServeFindChunk(c *app.Context) error {
	if err := s.mayReadChunks(c); err != nil {
		return err
	}
	since, err := queryNumber(c, "since", true)
	if err != nil {
		return err
	}
	asked, err := queryNumber(c, "asked", false)
	if err != nil {
		return err
	}
	prefix, err := wantsPrefix(c)
	if err != nil {
		return err
	}
	base := "/node/ledger_chunk"
	if strings.HasPrefix(c.Request.Path, "/node/ledger-chunk") {
		base = "/node/ledger-chunk"
	}
	if name, ok := s.Ledger.CommittedChunk(synod.SeqNo(since)); ok {
		return s.redirectToSelf(c, base+"/"+name.String())
	}
	later := s.Ledger.CommittedChunksFrom(synod.SeqNo(since), 1)
	// Count the nodes that lack the chunk, so that a client is not redirected forever.
	path := fmt.Sprintf("%s?since=%d&asked=%d", base, since, asked+1)
	before := (len(later) > 0 && synod.SeqNo(since) < later[0].Start) || synod.SeqNo(since) <= s.catchUp.LogStart()
	if !prefix {
		return s.redirectElsewhere(c, path, since, asked, before)
	}
	name, err := s.Ledger.PrefixFrom(synod.SeqNo(since), s.Replica.Committed().SeqNo)
	switch {
	case errors.Is(err, ledger.ErrNotFound):
		return temporary(c, s.redirectElsewhere(c, path+"&include_committed_prefix=true", since, asked, before))
	case err != nil:
		return err
	}
	return temporary(c, s.redirectToSelf(c, "/node"+PrefixPath+name.String()))
}

// redirectElsewhere sends a client to a node that may have the entry since. before tells that the
// entry is older than those of this node, and asked is the number of nodes that lacked it.
func (s *FileServer) redirectElsewhere(c *app.Context, path string, since, asked uint64, before bool) error {
	nodes := slices.DeleteFunc(slices.Clone(s.Roster.Trusted()), func(id synod.NodeID) bool { return !s.Locator.Leads(c, id) })
	switch primary, known := s.Locator.Primary(); {
	case since == 0 || asked >= uint64(len(nodes)):
	case before && len(nodes) > 1:
		i, _ := slices.BinarySearch(nodes, s.Self+"\x00")
		return s.Locator.RedirectToNode(c, nodes[i%len(nodes)], path, "Node does not have ledger chunk; redirecting to next node")
	case known && primary != s.Self && slices.Contains(nodes, primary):
		return s.Locator.RedirectToNode(c, primary, path, fmt.Sprintf("Ledger chunk including index %d not found locally; redirecting to primary", since))
	}
	return synod.Errorf(404, synod.CodeResourceNotFound, "This node has no ledger chunk including index %d", since)
}

// queryNumber reads a number from the query. A missing optional number is 0.
func queryNumber(c *app.Context, name string, required bool) (uint64, error) {
	text, ok := c.Query(name)
	if !ok && required {
		return 0, synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "Missing required query parameter '%s'", name)
	}
	if !ok {
		return 0, nil
	}
	value, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, synod.Errorf(400, synod.CodeInvalidQueryParameterValue, "Unable to parse value '%s' in parameter '%s'", text, name)
	}
	return value, nil
}

// openChunk opens a committed chunk by its name.
func (s *FileServer) openChunk(text string) (*sentFile, error) {
	name, ok := ledger.ParseName(text)
	if !ok {
		return nil, ledger.ErrNotFound
	}
	f, size, err := s.Ledger.OpenCommitted(name)
	if err != nil {
		if own, _ := s.Ledger.CommittedChunk(name.Start); own == name { // else the caller has made up the name
			s.Ledger.Suspect(name.Start)
		}
		return nil, err
	}
	if err := f.Close(); err != nil {
		return nil, err
	}
	return &sentFile{name: text, size: size, digests: &s.chunkDigests, open: func() (file, error) {
		f, _, err := s.Ledger.OpenCommitted(name)
		return f, err
	}}, nil
}

// ServeChunk serves a committed chunk.
func (s *FileServer) ServeChunk(c *app.Context) error {
	if err := s.mayReadChunks(c); err != nil {
		return err
	}
	f, err := s.openChunk(c.Path("chunk_name"))
	if err == nil {
		err = sendChunk(c, f) // it opens the file again, which may be pruned by then
	}
	if errors.Is(err, ledger.ErrNotFound) {
		return synod.Errorf(404, synod.CodeResourceNotFound, "This node does not have a ledger chunk named %s", c.Path("chunk_name"))
	}
	return err
}

// sendChunk responds with a chunk or a range of it, by the rules of HTTP (RFC 9110 §8.8, §13, §14).
// The entity tag belongs to the whole file, so that a client can continue an interrupted
// transfer.
func sendChunk(c *app.Context, f *sentFile) error {
	digest, err := f.digests.of(f, defaultDigest)
	if err != nil {
		return err
	}
	etag := `"` + defaultDigest + "=" + digest + `"`
	c.SetHeader("x-ms-ccf-ledger-chunk-name", f.name)
	c.SetHeader("accept-ranges", "bytes")
	c.SetHeader("etag", etag)
	if err := f.setReprDigest(c); err != nil {
		return err
	}
	header := c.Request.Header
	ranges := header.Get("range")
	switch {
	case matchesETag(header.Get("if-none-match"), etag):
		c.Status(304)
		return nil
	case c.Request.Method == "HEAD":
		f.head(c)
		return nil
	case header.Has("if-range") && header.Get("if-range") != etag:
		ranges = ""
	}
	if ranges == "" {
		f.sendBytes(c, 200, 0, f.size)
		return nil
	}
	start, end, err := byteRange(ranges, f.size, true)
	if err != nil {
		return err
	}
	if start == end {
		return f.emptyRange(c)
	}
	c.SetHeader("content-range", fmt.Sprintf("bytes %d-%d/%d", start, end-1, f.size))
	f.sendBytes(c, 206, start, end)
	return nil
}

// matchesETag reports whether a list of entity tags contains one.
func matchesETag(list, etag string) bool {
	for tag := range strings.SplitSeq(list, ",") {
		tag = strings.TrimSpace(tag)
		if tag == "*" || strings.TrimPrefix(tag, "W/") == etag {
			return true
		}
	}
	return false
}
