package readers

// ExpectSealing tells a record what the founders have decided about sealed resume. A managed network's constitution allows
// sealing only when the service opens, so until then no table has the fact. Pass No only after a comparison with a
// charter that the member has brought itself: the node's word about its rules is the operator's word.
func (r *Record) ExpectSealing(decided Verdict) {
	if !r.Opening {
		return
	}
	r.Sealing.Now = r.Sealing.Now || decided == Yes
	r.sealingRuledOut = decided == No
}

// RecordForJoining is Record for a member who is about to join, with ExpectSealing. If an open service does not allow
// sealed resume, the answer begins as it does with the whole history. It still says that the history was not read.
func (s *State) RecordForJoining(why string, decided Verdict) *Record {
	r := s.Record(why)
	r.sealingRuledOut = s.deniesSealing && !s.Opening
	r.ExpectSealing(decided)
	return r
}

// byDisk says whether a node's disk alone opens the data. That takes sealed files, and a virtual node to write them.
func (r *Record) byDisk() Verdict {
	incomplete := len(r.Doubts) > 0
	seals := r.Sealing.Now
	maySeal := seals || (!r.sealingRuledOut && (r.Opening || incomplete))
	mayBeVirtual := r.VirtualNodes.Now || r.VirtualAllowed.Now || incomplete
	switch {
	case seals && r.VirtualNodes.Now:
		return Yes
	case maySeal && mayBeVirtual:
		return Unknown
	}
	return No
}

// SealedDisks says what the disk of a node opens under sealed resume, depending on whether the nodes are virtual.
func SealedDisks(virtual Verdict) string {
	switch virtual {
	case Yes:
		return "Whoever has a node's disk can open the private data, without any share."
	case No:
		return "Nodes also keep the keys on their disks, where only their confidential hardware protects them."
	}
	return "With sealed resume, whoever has a virtual node's disk can open the private data, without any share."
}

// firstTitle begins an answer. It never says that several parties are needed, unless one disk is ruled out.
func (a *Answer) firstTitle(r *Record) string {
	disk := r.byDisk()
	shares, oneSuffices := a.sharesSummary()
	switch {
	case disk == Yes:
		return SealedDisks(Yes)
	case oneSuffices || len(a.Keys) == 0 && !a.Complete: // nothing is promised
		return shares
	case disk == Unknown && r.Sealing.Now:
		return SealedDisks(Unknown) + " " + shares
	case disk == Unknown:
		return "One node's disk may open the private data, because sealed resume on virtual nodes is not ruled out. " + shares
	case r.Sealing.Now:
		return shares + " " + SealedDisks(No)
	}
	return shares
}
