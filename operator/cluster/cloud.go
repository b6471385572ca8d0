package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"synod/internal/base/ctxtime"
)

// What Kubernetes leaves to the cloud that it runs in: disks and load balancers.

// provisioner is the name by which storage classes ask for disks of this package.
const provisioner = "synod.test/disk"

// startCloud serves claims and load balancers until the cluster ends. As in most clouds, the
// disk of a deleted claim is deleted.
func (c *Cluster) startCloud(ctx context.Context) error {
	for name, size := range map[string]string{"standard": "free", "limited": "exact"} {
		if err := c.api(ctx, "POST", "/apis/storage.k8s.io/v1/storageclasses", map[string]any{
			"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
			"metadata":    map[string]any{"name": name, "annotations": map[string]string{"storageclass.kubernetes.io/is-default-class": fmt.Sprint(name == "standard")}},
			"provisioner": provisioner, "parameters": map[string]string{"size": size}, "volumeBindingMode": "WaitForFirstConsumer", "reclaimPolicy": "Delete",
			"allowVolumeExpansion": name == "limited",
		}, nil); err != nil {
			return err
		}
	}
	log, err := os.OpenFile(c.control.log("cloud"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644) //nolint:gosec // no secret
	if err != nil {
		return err
	}
	c.tasks.Go(func() {
		defer log.Close()
		var watches sync.WaitGroup
		for path, act := range map[string]func(context.Context, []byte) error{
			"/api/v1/persistentvolumeclaims": c.makeDisk, "/api/v1/persistentvolumes": c.removeDisk, "/api/v1/services": c.makeBalancer,
		} {
			watches.Go(func() {
				for c.ended.Err() == nil {
					err := c.watch(c.ended, path, act)
					fmt.Fprintln(log, time.Now().Format(time.TimeOnly), path, err)
					_ = ctxtime.Sleep(c.ended, time.Second) // a new watch begins with all objects, so failed ones are tried again
				}
			})
		}
		watches.Wait()
	})
	return nil
}

// watch calls act with each object below a path: as it is now, and after each change.
func (c *Cluster) watch(ctx context.Context, path string, act func(context.Context, []byte) error) error {
	response, err := c.send(ctx, "GET", path+"?watch=true", nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	for events := json.NewDecoder(response.Body); ; {
		var event struct {
			Type   string
			Object json.RawMessage
		}
		if err := events.Decode(&event); err != nil {
			return err
		}
		switch event.Type {
		case "ADDED", "MODIFIED":
			if err := act(ctx, event.Object); err != nil {
				return err
			}
		case "ERROR":
			return errors.New(string(event.Object))
		}
	}
}

// makeDisk makes a disk for a claim, on the machine that the scheduler has chosen for its pod.
func (c *Cluster) makeDisk(ctx context.Context, text []byte) error {
	var claim struct {
		Metadata struct {
			Name, Namespace, UID string
			Annotations          map[string]string
		}
		Spec struct {
			StorageClassName, VolumeName string
			AccessModes                  []string
			Resources                    struct{ Requests struct{ Storage string } }
		}
		Status struct{ Capacity struct{ Storage string } }
	}
	if err := json.Unmarshal(text, &claim); err != nil {
		return err
	}
	if wants, has := claim.Spec.Resources.Requests.Storage, claim.Status.Capacity.Storage; has != "" && has != wants {
		path := fmt.Sprintf("/api/v1/namespaces/%s/persistentvolumeclaims/%s/status", claim.Metadata.Namespace, claim.Metadata.Name)
		return c.growDisk(ctx, claim.Spec.VolumeName, path, wants)
	}
	machine := claim.Metadata.Annotations["volume.kubernetes.io/selected-node"]
	if machine == "" || claim.Spec.VolumeName != "" {
		return nil
	}
	var class struct {
		Provisioner, ReclaimPolicy string
		Parameters                 struct{ Size string }
	}
	if err := c.api(ctx, "GET", "/apis/storage.k8s.io/v1/storageclasses/"+claim.Spec.StorageClassName, nil, &class); err != nil || class.Provisioner != provisioner {
		return err
	}
	h, err := c.running(machine)
	if err != nil {
		return err
	}
	name, size := "pvc-"+claim.Metadata.UID, ""
	if err := c.api(ctx, "GET", "/api/v1/persistentvolumes/"+name, nil, nil); err == nil {
		return nil // an earlier event of the claim made it
	}
	if class.Parameters.Size == "exact" {
		size = claim.Spec.Resources.Requests.Storage
	}
	if err := h.run(ctx, "sh", "-ec", `
		mkdir -p "$1"
		if [ -z "$2" ] || mountpoint -q "$1"; then exit; fi
		# A file beside the disk's directory takes the room that the disk does not have yet. A file
		# system cannot grow while it is used: not every computer allows it.
		truncate -s $(($(numfmt --from=auto "$2") + (1 << 30))) "$1.img"
		mkfs.ext4 -q -F -m 0 "$1.img"
		mkdir -p "$1.fs"
		mount "$1.img" "$1.fs"
		mkdir "$1.fs/data"
		stat -f -c "%a %S" "$1.fs" | awk '{print $1 * $2}' >"$1.room"
		`+resize+`
		mount --bind "$1.fs/data" "$1"`, "sh", "/var/lib/disks/"+name, size); err != nil {
		return err
	}
	type object = map[string]any
	return c.api(ctx, "POST", "/api/v1/persistentvolumes", object{
		"apiVersion": "v1", "kind": "PersistentVolume",
		"metadata": object{"name": name, "annotations": object{"pv.kubernetes.io/provisioned-by": provisioner}},
		"spec": object{
			"capacity": object{"storage": claim.Spec.Resources.Requests.Storage}, "accessModes": claim.Spec.AccessModes,
			"claimRef":         object{"kind": "PersistentVolumeClaim", "namespace": claim.Metadata.Namespace, "name": claim.Metadata.Name, "uid": claim.Metadata.UID},
			"storageClassName": claim.Spec.StorageClassName, "persistentVolumeReclaimPolicy": class.ReclaimPolicy,
			"local": object{"path": "/var/lib/disks/" + name},
			"nodeAffinity": object{"required": object{"nodeSelectorTerms": []object{{
				"matchExpressions": []object{{"key": "kubernetes.io/hostname", "operator": "In", "values": []string{machine}}},
			}}}},
		},
	}, nil)
}

// resize gives the disk $1 the size $2.
const resize = `
		rest=$(($(cat "$1.room") - $(numfmt --from=auto "$2")))
		[ -e "$1.fs/rest" ] || fallocate -l $rest "$1.fs/rest"
		truncate -s $rest "$1.fs/rest"`

// growDisk gives a disk another size, while it is used. status is the path of its claim's status.
func (c *Cluster) growDisk(ctx context.Context, name, status, size string) error {
	found, err := filepath.Glob(filepath.Join(c.dir, "*/var/lib/disks", name+".img"))
	if err != nil || len(found) != 1 {
		return fmt.Errorf("disk %s: %d files (%w)", name, len(found), err)
	}
	machine, _, _ := strings.Cut(strings.TrimPrefix(found[0], c.dir+"/"), "/")
	h, err := c.running(machine)
	if err != nil {
		return err
	}
	if err := h.run(ctx, "sh", "-ec", resize, "sh", "/var/lib/disks/"+name, size); err != nil {
		return err
	}
	capacity := map[string]any{"capacity": map[string]string{"storage": size}}
	return errors.Join(
		c.api(ctx, "PATCH", "/api/v1/persistentvolumes/"+name, map[string]any{"spec": capacity}, nil),
		c.api(ctx, "PATCH", status, map[string]any{"status": capacity}, nil),
	)
}

// removeDisk removes a disk whose claim is deleted, if its class wants that.
func (c *Cluster) removeDisk(ctx context.Context, text []byte) error {
	var volume struct {
		Metadata struct {
			Name        string
			Annotations map[string]string
		}
		Spec   struct{ PersistentVolumeReclaimPolicy string }
		Status struct{ Phase string }
	}
	if err := json.Unmarshal(text, &volume); err != nil {
		return err
	}
	name := volume.Metadata.Name
	if volume.Metadata.Annotations["pv.kubernetes.io/provisioned-by"] != provisioner || volume.Status.Phase != "Released" || volume.Spec.PersistentVolumeReclaimPolicy != "Delete" {
		return nil
	}
	found, err := filepath.Glob(filepath.Join(c.dir, "*/var/lib/disks", name))
	if err != nil {
		return err
	}
	for _, dir := range found {
		machine, _, _ := strings.Cut(strings.TrimPrefix(dir, c.dir+"/"), "/")
		if h, err := c.running(machine); err == nil {
			_ = h.run(ctx, "umount", "/var/lib/disks/"+name, "/var/lib/disks/"+name+".fs") // not all are mounted
		}
		if err := errors.Join(os.RemoveAll(dir), os.RemoveAll(dir+".fs"), os.RemoveAll(dir+".img"), os.RemoveAll(dir+".room")); err != nil {
			return err
		}
	}
	return unless(c.api(ctx, "DELETE", "/api/v1/persistentvolumes/"+name, nil, nil), http.StatusNotFound)
}

// makeBalancer gives a service of type LoadBalancer an address: 10.97.X.Y for the service 10.96.X.Y.
func (c *Cluster) makeBalancer(ctx context.Context, text []byte) error {
	var service struct {
		Metadata struct{ Name, Namespace string }
		Spec     struct{ Type, ClusterIP string }
		Status   struct{ LoadBalancer struct{ Ingress []any } }
	}
	if err := json.Unmarshal(text, &service); err != nil {
		return err
	}
	if service.Spec.Type != "LoadBalancer" || len(service.Status.LoadBalancer.Ingress) > 0 {
		return nil
	}
	address := "10.97." + strings.TrimPrefix(service.Spec.ClusterIP, "10.96.")
	path := fmt.Sprintf("/api/v1/namespaces/%s/services/%s/status", service.Metadata.Namespace, service.Metadata.Name)
	return unless(c.api(ctx, "PATCH", path, map[string]any{"status": map[string]any{"loadBalancer": map[string]any{"ingress": []any{map[string]string{"ip": address}}}}}, nil), http.StatusNotFound)
}
