package pods

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod"
	"synod/internal/base/ctxtime"
	"synod/internal/base/progress"
	"synod/internal/managed/backup/backupstore"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/managed/model"
	"synod/internal/managed/provision/driver"
	"synod/operator/api/v1alpha1"
)

// The operator's process cannot read the nodes' disks. Short pods with the operator's image do the
// work where a disk is. They run these commands of synod-operator, with directories as arguments.
const (
	CommandReach = "reach" // DISK OUT: writes a Reach to the file OUT
	CommandCopy  = "copy"  // FROM TO
	// CommandFetch has the arguments TARGET SHARE TO. TARGET is an address, whose keys are in AccessKey and
	// SecretKey, or a file with presigned addresses.
	CommandFetch = "fetch"
	// CommandReceive has the arguments KEY FILE SIZE: see package handover.
	CommandReceive = "receive"
	// ServiceKey is a flag of CommandFetch: the fingerprint of the service that must have signed the backup.
	ServiceKey = "--service-key"
	// Service is a flag of CommandReach: read the service's certificate too.
	Service = "--service"
	// Before is a flag of CommandCopy: copy only the committed ledger files before this entry.
	Before = "--before"
	// Sealed is a flag of CommandCopy: copy the sealed secrets too.
	Sealed = "--sealed"

	// AccessKey, SecretKey and SessionToken are variables of the environment.
	AccessKey    = "SYNOD_ACCESS_KEY"
	SecretKey    = "SYNOD_SECRET_KEY"    //nolint:gosec // the name of a variable
	SessionToken = "SYNOD_SESSION_TOKEN" //nolint:gosec // the name of a variable
)

// Reach describes the ledger on a disk.
type Reach struct {
	Tip     synod.TxID  `json:"tip,omitzero"`      // of nodefiles.Tip; zero without a ledger
	First   synod.SeqNo `json:"first,omitempty"`   // of nodefiles.First
	Service string      `json:"service,omitempty"` // of nodefiles.OpenService
	Signer  string      `json:"signer,omitempty"`  // of takeover.LastSigner
	Damaged bool        `json:"damaged,omitempty"` // of nodefiles.Damaged, or Missing is set
	Gap     bool        `json:"gap,omitempty"`     // the disk has ledger files before First
	Sealed  bool        `json:"sealed,omitempty"`
	// Missing is the first entry after the newest snapshot that the ledger lacks, if it has later ones. A recovery from
	// this disk cannot get beyond it.
	Missing synod.SeqNo `json:"missing,omitempty"`
}

// Directories and files of a node's disk.
const (
	LedgerDir           = "ledger"
	SnapshotsDir        = "snapshots"
	SealedDir           = "sealed"
	PreviouslySealedDir = "previously_sealed"
	// SealedService is the file in SealedDir from which a service can resume.
	SealedService = "service.sealed.json"
)

const (
	taskFiles = "-files" // ends the names of the pod that prepares a disk, and of its ConfigMap
	taskReach = "-reach" // ends the name of the pod that reads how far a ledger goes

	// presignedFile is the file with presigned addresses, and presignedMax its largest
	// size in bytes: a ConfigMap has at most 1 MiB. Most addresses of a large backup are in its store.
	presignedFile = "backup.presigned"
	presignedMax  = 900 << 10
	// renewEvery is the time between two renewals of these addresses. Several may fail before they expire.
	renewEvery = time.Hour
	// renewSoon is the shortest such time, and the pause after a failure.
	renewSoon = time.Minute
	// renewStalled is how long a renewal may make no progress.
	renewStalled = 30 * time.Second

	// fromDir is the directory of another node's disk in a pod that copies it.
	fromDir = "/from"

	// reachTimeout is how long Furthest waits for all disks. After that, the disks of a majority are
	// enough: one of them has every committed transaction. Read replicas' disks and disks without a ledger do not count.
	reachTimeout = 20 * time.Second
	// reachMax is how long Furthest waits for enough disks while none shows progress.
	reachMax = time.Minute
	// reachPoll is the time between two looks at the pods.
	reachPoll = 100 * time.Millisecond
)

// filesOf returns the files that a new node needs on its disk, nil if none.
func (d *Driver) filesOf(ctx context.Context, spec driver.NodeSpec) (*files, error) {
	if h := spec.Join.History; h != nil {
		return &files{Node: h.Node, Before: h.Before}, nil
	}
	if spec.Kind != driver.KindRecover {
		return nil, nil
	}
	b := spec.Recover.Backup
	if b == nil {
		return &files{Node: spec.Recover.Node, Disk: spec.Recover.Retained, Sealed: spec.Recover.Sealed}, nil
	}
	// The pod fetches the backup again, and the store may send it other files than it has sent to the operator.
	service := model.ServiceKey(spec.Recover.PreviousCertificate)
	address, secret := d.o.SplitAddress(b.Target)
	if strings.HasPrefix(address, "s3:") {
		return &files{Target: address, Secret: secret.Name, Share: b.Share, Service: service}, nil
	}
	// The keys of a store that the operator's configuration names open the backups of all networks. So
	// they never leave the operator's namespace. The pod gets signed addresses of the files of this one
	// backup, which end after some time. followFiles renews them, and removes them at the end.
	list, err := d.o.Presign(ctx, spec.Network, b.Target, b.Share)
	if err != nil {
		return nil, fmt.Errorf("give the node access to backup %s: %w", b.Share, err)
	}
	if len(list) > presignedMax {
		return nil, &model.Error{
			Code: model.CodeInvalidBackupStore, Target: model.TargetAddress,
			Message: fmt.Sprintf("The backup %s has too many files for the store %s, whose keys stay with the operator. Name the store as s3://BUCKET/PREFIX, with a Secret in the namespace of the network.", b.Share, address),
		}
	}
	return &files{Target: configDir + "/" + presignedFile, Share: b.Share, Service: service, Store: b.Target, RenewAt: d.renewalOf(list), list: list}, nil
}

// renewalOf returns when presigned addresses are renewed. They end with the temporary credentials that have signed them,
// and a changed ConfigMap needs a minute or two to reach its pod.
func (d *Driver) renewalOf(list []byte) time.Time {
	now, until := d.o.Now().UTC(), backupstore.PresignedUntil(list)
	if until.IsZero() {
		return now.Add(renewEvery)
	}
	return now.Add(min(max(until.Sub(now)/3, renewSoon), renewEvery))
}

// isRenewalDue also holds for a time that renewalOf cannot have chosen, unless the clock was ahead.
func isRenewalDue(at, now time.Time) bool {
	return !at.IsZero() && (now.After(at) || at.Sub(now) > renewEvery)
}

// renew replaces the presigned addresses in the ConfigMap of a pod that fetches a backup. It returns them.
func (d *Driver) renew(ctx context.Context, k key, n *disk) ([]byte, error) {
	f := n.Files
	// Tenants can change the record, and another address could name the keys of another namespace.
	if f.Store != "" && !strings.HasPrefix(f.Store, "store:") {
		return nil, fmt.Errorf("the annotation of disk %s names no store of the operator: restore again", n.claim.Name)
	}
	ctx, cancel := progress.Watch(progress.Unheard(ctx), renewStalled)
	defer cancel()
	list, err := d.o.Presign(ctx, k.String(), f.Store, f.Share)
	if err != nil {
		return nil, err
	}
	config := &corev1.ConfigMap{}
	if err := d.o.Client.Get(ctx, k.object(k.node(n.ordinal)+taskFiles), config); err != nil {
		return nil, err
	}
	before := config.DeepCopy()
	config.BinaryData = map[string][]byte{presignedFile: list}
	return list, d.o.Client.Patch(ctx, config, client.MergeFrom(before))
}

func (f *files) describe() string {
	switch {
	case f.Share != "":
		return "fetching backup " + f.Share
	case f.Snapshot != "":
		return "receiving the snapshot " + f.Snapshot
	case f.Disk != "":
		return "copying the ledger on the disk " + f.Disk
	case f.Before != 0:
		return fmt.Sprintf("copying the earlier ledger files of node %d", f.Node)
	}
	return fmt.Sprintf("copying the ledger of node %d", f.Node)
}

// task returns a pod that works on a node's disk with the operator's binary.
func (d *Driver) task(k key, n *v1alpha1.Network, node *disk, name string, args ...string) *corev1.Pod {
	p := d.basicPod(k, n, node)
	p.Name = k.node(node.ordinal) + name
	pin(p, n, true)
	p.Labels[v1alpha1.LabelTask] = strings.TrimPrefix(name, "-")
	c := &p.Spec.Containers[0]
	c.Name, c.Image, c.Args = v1alpha1.ContainerTask, d.o.Image, args
	if name == taskReach { // without a shared file system, Kata returns the report only with this policy
		c.TerminationMessagePolicy = corev1.TerminationMessageReadFile
		// Otherwise the machine first visits every file, and shows no progress.
		p.Spec.SecurityContext.FSGroupChangePolicy = new(corev1.FSGroupChangeOnRootMismatch)
	}
	if confidential(n) {
		runAsRoot(p)             // as the nodes, whose files it reads
		if node.Initdata != "" { // Kata refuses a pod with an annotation that its configuration does not enable
			giveInitdata(p, encodeInitdata(taskInitdata))
		}
	}
	return p
}

// filesPod returns the pod that copies files to the disk of a new node.
func (d *Driver) filesPod(k key, n *v1alpha1.Network, node *disk) *corev1.Pod {
	f := node.Files
	if f.Snapshot != "" {
		p := d.task(k, n, node, taskFiles, CommandReceive, f.Target, path.Join(dataDir, SnapshotsDir, f.Snapshot), fmt.Sprint(f.SizeBytes))
		mountConfig(p, p.Name)
		return p
	}
	if f.Share != "" {
		p := d.task(k, n, node, taskFiles, CommandFetch, f.Target, f.Share, dataDir)
		c := &p.Spec.Containers[0]
		if f.Service != "" {
			c.Args = append(c.Args, ServiceKey, f.Service)
		}
		key := func(name string) *corev1.EnvVarSource {
			return &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: f.Secret}, Key: name}}
		}
		if f.Secret != "" {
			token := key("session-token")
			token.SecretKeyRef.Optional = new(true)
			c.Env = []corev1.EnvVar{{Name: AccessKey, ValueFrom: key("access-key")}, {Name: SecretKey, ValueFrom: key("secret-key")}, {Name: SessionToken, ValueFrom: token}}
		}
		proxy, _ := d.proxy(n.Name)
		c.Env = append(c.Env, proxy...)
		if strings.HasPrefix(f.Target, configDir) {
			mountConfig(p, p.Name)
		}
		return p
	}
	args := []string{CommandCopy, fromDir, dataDir}
	if f.Sealed {
		args = append(args, Sealed)
	}
	if f.Before != 0 {
		args = append(args, Before, fmt.Sprint(f.Before))
	}
	p := d.task(k, n, node, taskFiles, args...)
	c := &p.Spec.Containers[0]
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: "from", MountPath: fromDir, ReadOnly: true})
	p.Spec.Volumes = append(p.Spec.Volumes, corev1.Volume{Name: "from", VolumeSource: claimVolume(cmp.Or(f.Disk, k.node(f.Node)))})
	return p
}

// errNoPod means that the API server has not accepted the pod of a node whose files are copied.
var errNoPod = errors.New("its pod cannot be created")

// followFiles starts a node once its disk has the files that it needs.
func (d *Driver) followFiles(ctx context.Context, k key, resource *v1alpha1.Network, n *disk) error {
	if f := n.Files; n.files != nil && !hasEnded(n.files) && isRenewalDue(f.RenewAt, d.o.Now()) {
		list, err := d.renew(ctx, k, n)
		f.RenewAt = d.renewalOf(list)
		if err != nil {
			d.o.Log.WarnContext(ctx, "failed to renew the signed addresses of a backup; retrying", "pod", n.files.Name, "err", err.Error())
			f.RenewAt = d.o.Now().Add(renewSoon).UTC()
		}
		return d.save(ctx, n)
	}
	if n.pod == nil {
		if n.files == nil || !hasSucceeded(n.files) || resource == nil || resource.DeletionTimestamp != nil {
			return nil
		}
		pod := d.pod(k, resource, n)
		if err := d.createPod(ctx, pod); err != nil {
			return fmt.Errorf("%w: %w", errNoPod, err)
		}
		n.pod = pod
	}
	if strings.HasPrefix(n.Files.Target, configDir) {
		if err := d.removeConfig(ctx, k, k.node(n.ordinal)+taskFiles); err != nil {
			return err
		}
	}
	n.Files = nil
	if err := d.save(ctx, n); err != nil || n.files == nil {
		return err
	}
	return d.remove(ctx, n.files)
}

// errDisk means that the ledgers on too few disks could be read.
var errDisk = errors.New("wait for the machines to return. If a disk is lost for good, delete its PersistentVolumeClaim, with spec.deleteProtection turned off")

// Furthest implements driver.Driver.
func (d *Driver) Furthest(ctx context.Context, network string) (driver.Disk, error) {
	best, err := d.furthestOfNodes(ctx, network)
	if err != nil {
		return driver.Disk{}, err
	}
	found := driver.Disk{Ordinal: best.disk.ordinal, Signer: best.reach.Signer}
	if best.reach.Sealed { // other disks were sealed on other machines
		found.Sealed = []int{found.Ordinal}
	}
	return found, nil
}

// furthestOfNodes is furthest for the disks of a network's nodes. It makes Stop keep those that it could not read.
func (d *Driver) furthestOfNodes(ctx context.Context, network string, flags ...string) (*reader, error) {
	k, resource, err := d.existing(ctx, network)
	if err != nil {
		return nil, err
	}
	all, err := d.disks(ctx, k)
	if err != nil {
		return nil, err
	}
	// A disk that still lacks its files never had a ledger of its own.
	all = slices.DeleteFunc(all, func(n disk) bool { return n.Files != nil || n.isDeleted() })
	best, unread, err := d.furthest(ctx, k, resource, all, flags...)
	if err != nil {
		return nil, err
	}
	for _, c := range unread {
		err = d.markUnread(ctx, resource, c)
		if err != nil {
			return nil, err
		}
	}
	return best, nil
}

// Retained implements driver.Retaining.
func (d *Driver) Retained(ctx context.Context, network, deleted string) (driver.RetainedDisk, error) {
	k, resource, err := d.existing(ctx, network)
	if err != nil {
		return driver.RetainedDisk{}, err
	}
	unclaimed, err := d.unclaimed(ctx, key{k.namespace, deleted})
	if err != nil {
		return driver.RetainedDisk{}, err
	}
	if len(unclaimed) > 0 {
		return driver.RetainedDisk{}, fmt.Errorf("the volumes %s may have the longest ledger, and have no claims: run kubectl synod disks claim %s -n %s",
			strings.Join(unclaimed, " "), deleted, k.namespace)
	}
	var claims corev1.PersistentVolumeClaimList
	if err := d.o.Client.List(ctx, &claims, client.InNamespace(k.namespace), client.MatchingFields{indexNetwork: deleted}); err != nil {
		return driver.RetainedDisk{}, fmt.Errorf("list the disks of the deleted network %s: %w", deleted, err)
	}
	// The order gives the readers their names. Those that an ended process has left must fit.
	slices.SortFunc(claims.Items, func(a, b corev1.PersistentVolumeClaim) int { return strings.Compare(a.Name, b.Name) })
	var all []disk
	for i := range claims.Items {
		c := &claims.Items[i]
		if r := recordOf(c); hasData(c) && !superseded(c, claims.Items) {
			all = append(all, disk{ordinal: i, claim: c, record: record{NetworkSince: r.NetworkSince, Reader: r.Reader}})
		}
	}
	best, _, err := d.furthest(ctx, k, resource, all, Service)
	if err != nil {
		return driver.RetainedDisk{}, err
	}
	if best.reach.Service == "" {
		return driver.RetainedDisk{}, fmt.Errorf("disk %s: the ledger does not say which service it belongs to: %w", best.disk.claim.Name, driver.ErrNoLedger)
	}
	return driver.RetainedDisk{Name: best.disk.claim.Name, ServiceCertificate: best.reach.Service, Last: best.reach.Tip.SeqNo}, nil
}

// furthest reads disks, and returns the one from which a service has to be recovered, and those that may
// have commits which this one lacks.
func (d *Driver) furthest(ctx context.Context, k key, resource *v1alpha1.Network, all []disk, flags ...string) (_ *reader, unread []*corev1.PersistentVolumeClaim, _ error) {
	readers, err := d.readDisks(ctx, k, resource, all, flags...)
	if err != nil {
		return nil, nil, err
	}
	tips, reaches := make([]synod.TxID, len(readers)), make([]nodefiles.Reach, len(readers))
	for i, r := range readers {
		tips[i] = r.reach.Tip
		reaches[i] = nodefiles.Reach{Tip: r.reach.Tip, First: r.reach.First, Gap: r.reach.Gap, Damaged: r.reach.Damaged || !r.done}
		n := r.disk
		if r.done && !retained(n.claim) {
			n.LedgerFrom = uint64(r.reach.First)
			n.Ends = driver.Ends{Disk: r.reach.Tip}
			if err := d.save(ctx, n); err != nil {
				return nil, nil, err
			}
		}
	}
	best, keep := nodefiles.FurthestTip(reaches)
	if best < 0 {
		return nil, nil, driver.ErrNoLedger
	}
	best = avoidGap(readers, reaches, best)
	if wasUnread(readers[best].disk.claim) {
		driver.KeepLater(tips, best, keep)
	}
	for i, r := range readers {
		if keep[i] {
			unread = append(unread, r.disk.claim)
		}
	}
	return &readers[best], unread, checkLatest(&readers[best], readers)
}

// avoidGap returns another disk than best if a gap would end the recovery from best before that disk does. No pod can
// fill the gap, because the disks may be in several zones. But each commit is on a majority of the disks, so another
// one has it too. best counts as damaged, so all disks are kept.
func avoidGap(readers []reader, reaches []nodefiles.Reach, best int) int {
	missing := readers[best].reach.Missing
	if missing == 0 {
		return best
	}
	withoutGap := make([]nodefiles.Reach, len(readers))
	for i, r := range readers {
		if r.reach.Missing == 0 {
			withoutGap[i] = reaches[i]
		}
	}
	other, _ := nodefiles.FurthestTip(withoutGap)
	if other < 0 || reaches[other].Tip.SeqNo+1 < missing {
		return best
	}
	return other
}

// readDisks runs a reader on each disk, and removes the readers' pods.
func (d *Driver) readDisks(ctx context.Context, k key, resource *v1alpha1.Network, all []disk, flags ...string) ([]reader, error) {
	readers := make([]reader, len(all))
	for i := range all {
		args := append([]string{CommandReach, dataDir, corev1.TerminationMessagePathDefault}, flags...)
		readers[i] = reader{disk: &all[i], pod: d.task(k, resource, &all[i], taskReach, args...)}
	}
	defer func() {
		for _, r := range readers {
			if err := d.remove(context.WithoutCancel(ctx), r.pod); err != nil {
				d.o.Log.WarnContext(ctx, "failed to remove pod", "pod", r.pod.Name, "err", err.Error())
			}
		}
	}()
	return readers, d.readAll(ctx, readers)
}

// checkLatest returns an error if a deleted network has the longest ledger, and a later one of its name
// may have another ledger. Only the user knows which data is wanted.
func checkLatest(best *reader, all []reader) error {
	var later []string
	doubt := false
	for _, r := range all {
		if retained(r.disk.claim) && r.disk.NetworkSince.After(best.disk.NetworkSince) {
			later = append(later, r.disk.claim.Name)
			doubt = doubt || !r.done || r.reach.Tip.SeqNo > 0 && r.reach.Service != best.reach.Service
		}
	}
	if !doubt {
		return nil
	}
	return &model.Error{Code: model.CodeOperationNotAllowed, Message: fmt.Sprintf(
		"Several deleted networks had this name. Give the later one another name: kubectl label pvc %s --overwrite %s=NAME. Then create the network again, and name the one that you want.",
		strings.Join(later, " "), v1alpha1.LabelNetwork)}
}

// reader reads how far the ledger on a disk goes.
type reader struct {
	disk  *disk
	pod   *corev1.Pod
	done  bool
	reach Reach
	why   string // it is not done

	log             progress.Follower
	asked, advanced time.Time // when its log was read last, and when it showed progress
}

// readAll reads all disks, or enough of them.
func (d *Driver) readAll(ctx context.Context, readers []reader) error {
	for _, r := range readers {
		if err := d.createPod(ctx, r.pod.DeepCopy()); err != nil && !apierrors.IsAlreadyExists(err) {
			return fmt.Errorf("read disk %s: %w", r.disk.claim.Name, err)
		}
	}
	for began := time.Now(); ; {
		read, open := 0, []string{}
		quiet := time.Since(began)
		lead := 0 // voters whose ledger was read, minus voters that were not read
		for i := range readers {
			r := &readers[i]
			if !r.done {
				if err := d.read(ctx, r); err != nil {
					return err
				}
			}
			quiet = min(quiet, time.Since(r.advanced))
			switch {
			case r.disk.Reader: // a commit does not wait for it
			case !r.done || r.reach.Damaged:
				lead--
			case r.reach.Tip.SeqNo > 0:
				lead++
			}
			if r.done {
				read++
			} else if r.disk.End == nil || !r.disk.End.Lost {
				open = append(open, r.disk.claim.Name+": "+r.why)
			}
		}
		if read == len(readers) || time.Since(began) > reachTimeout && lead > 0 || quiet > reachTimeout && len(open) == 0 && read > 0 {
			return nil
		}
		if quiet > reachMax {
			return fmt.Errorf("%d of %d disks can be read (%s): %w", read, len(readers), strings.Join(open, "; "), errDisk)
		}
		if err := ctxtime.Sleep(ctx, reachPoll); err != nil {
			return fmt.Errorf("wait for disks: %w", err)
		}
	}
}

// read looks whether a reader is done.
func (d *Driver) read(ctx context.Context, r *reader) error {
	// errDisk asks a person to delete the claim of a lost disk. The next attempt then begins without that disk.
	claim := &corev1.PersistentVolumeClaim{}
	err := d.o.Client.Get(ctx, client.ObjectKeyFromObject(r.disk.claim), claim)
	if apierrors.IsNotFound(err) || claim.DeletionTimestamp != nil {
		return fmt.Errorf("the disk %s has been deleted, so the remaining disks are read again", r.disk.claim.Name)
	}
	if err != nil {
		return fmt.Errorf("read the claim of disk %s: %w", r.disk.claim.Name, err)
	}
	pod := &corev1.Pod{}
	if err := d.o.Client.Get(ctx, client.ObjectKeyFromObject(r.pod), pod); err != nil {
		return fmt.Errorf("read disk %s: %w", r.disk.claim.Name, err)
	}
	r.why = cmp.Or(d.waiting(ctx, pod, r.disk), "its machine is starting the pod")
	t := stateOf(pod).Terminated
	if t == nil {
		if !startOf(pod).IsZero() {
			d.followReader(ctx, r, pod)
		}
		return nil
	}
	if t.ExitCode != 0 {
		e := d.causeOfEnd(ctx, pod)
		return fmt.Errorf("read disk %s: %s", r.disk.claim.Name, driver.Node{Why: e.Why, Said: cmp.Or(e.Said, shortReason(t.Message))}.End())
	}
	if err := json.Unmarshal([]byte(t.Message), &r.reach); err != nil {
		return fmt.Errorf("read disk %s: invalid report %q: %w", r.disk.claim.Name, t.Message, err)
	}
	r.done = true
	return nil
}

// followReader looks for progress in the log of a reader's running pod.
func (d *Driver) followReader(ctx context.Context, r *reader, pod *corev1.Pod) {
	if r.why = "its pod runs, but shows no progress"; time.Since(r.asked) < progress.LogEvery {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, logTimeout)
	defer cancel()
	tail, err := d.o.Logs(ctx, pod)
	r.asked = time.Now()
	if s, ok := progress.LastIn(tail); err == nil && ok && r.log.Advanced(s) {
		r.advanced = r.asked
		progress.Report(ctx, s)
	}
}
