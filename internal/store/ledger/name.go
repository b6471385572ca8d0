package ledger

import (
	"strconv"
	"strings"

	"synod"
)

// Name has the parts of a ledger file's name (CCF: src/host/ledger.h,
// python/src/ccf/ledger.py):
//
//	ledger_<start>                              open, or complete and not yet all committed
//	ledger_<start>-<end>.committed              every entry committed
//	ledger_<start>-<end>.pruned_<seqno>         committed, and up to seqno only kept entries; not in CCF
//	….recovery                                  written during a recovery not yet finished
//	….ignored                                   set aside
type Name struct {
	Start     synod.SeqNo // first entry
	End       synod.SeqNo // last entry; 0 unless Committed (or a foreign tool wrote it)
	Pruned    synod.SeqNo // up to here, the file has only kept entries; 0 if it is whole. Implies Committed
	Committed bool
	Recovery  bool
	Ignored   bool
}

const (
	prefix          = "ledger_"
	suffixCommitted = ".committed"
	suffixPruned    = ".pruned_"
	suffixRecovery  = ".recovery"
	suffixIgnored   = ".ignored"
)

// ParseName reads a file name without its directory. It accepts only names that String
// returns, so for example no padded numbers.
func ParseName(s string) (Name, bool) {
	var n Name
	rest, ok := strings.CutPrefix(s, prefix)
	if !ok {
		return Name{}, false
	}
	rest, n.Ignored = strings.CutSuffix(rest, suffixIgnored)
	rest, n.Recovery = strings.CutSuffix(rest, suffixRecovery)
	rest, n.Committed = strings.CutSuffix(rest, suffixCommitted)
	rest, upTo, pruned := strings.Cut(rest, suffixPruned)
	start, end, ranged := strings.Cut(rest, "-")
	if n.Start, ok = parseSeqNo(start); !ok {
		return Name{}, false
	}
	if ranged {
		if n.End, ok = parseSeqNo(end); !ok || n.End < n.Start {
			return Name{}, false
		}
	}
	if n.Committed && !ranged {
		return Name{}, false
	}
	if pruned {
		n.Pruned, ok = parseSeqNo(upTo)
		if !ok || n.Committed || n.Recovery || n.Pruned < n.Start || n.Pruned > n.End {
			return Name{}, false
		}
		n.Committed = true
	}
	return n, true
}

// PrunedTo returns the name of a committed file after it is pruned up to a seqno. That is n if there is nothing to do.
func (n Name) PrunedTo(upTo synod.SeqNo) Name {
	if upTo >= n.Start {
		n.Pruned = max(n.Pruned, min(upTo, n.End))
	}
	return n
}

// Whole returns the name that a file had before it was pruned.
func (n Name) Whole() Name {
	n.Pruned = 0
	return n
}

func parseSeqNo(s string) (synod.SeqNo, bool) {
	n, err := strconv.ParseUint(s, 10, 64)
	return synod.SeqNo(n), err == nil && n > 0 && s[0] >= '1' && s[0] <= '9'
}

// String returns the file name.
func (n Name) String() string {
	b := strconv.AppendUint([]byte(prefix), uint64(n.Start), 10)
	if n.End != 0 {
		b = append(b, '-')
		b = strconv.AppendUint(b, uint64(n.End), 10)
	}
	if n.Pruned != 0 {
		b = append(b, suffixPruned...)
		b = strconv.AppendUint(b, uint64(n.Pruned), 10)
	} else if n.Committed {
		b = append(b, suffixCommitted...)
	}
	if n.Recovery {
		b = append(b, suffixRecovery...)
	}
	if n.Ignored {
		b = append(b, suffixIgnored...)
	}
	return string(b)
}
