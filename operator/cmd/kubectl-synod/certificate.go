package main

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"synod/internal/base/hint"
	"synod/internal/crypto/identity"
	"synod/internal/managed/model"
	"synod/internal/store/wholefile"
	"synod/operator/api/v1alpha1"
)

// saveCertificate waits until members can join a new network, and writes its service's certificate.
func (p *session) saveCertificate(ctx context.Context, cl *cluster, key client.ObjectKey, file string) error {
	err := p.waitForNodes(ctx, cl, key)
	if err != nil {
		return err
	}
	var published corev1.ConfigMap
	key.Name += "-service"
	err = cl.Get(ctx, key, &published)
	if err != nil {
		return fmt.Errorf("the network is created, but its certificate cannot be read: %w", err)
	}
	text := []byte(published.Data["service_cert.pem"])
	_, err = identity.ParseCertPEM(text)
	if err != nil {
		return fmt.Errorf("the ConfigMap %s: %w", key.Name, err)
	}
	err = p.writeKeeping(file, text)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(p.out, "wrote %s\n", file)
	return err
}

// waitForNodes waits until all nodes of a new network run. It prints what delays that.
func (p *session) waitForNodes(ctx context.Context, cl *cluster, key client.ObjectKey) error {
	n := &v1alpha1.Network{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}
	last := ""
	return p.wait(ctx, cl, n, "snet", func() (bool, error) {
		if n.Status.State == model.RunningActive {
			return true, nil
		}
		if n.Status.State == model.StateFailed || n.Status.State == model.RunningPaused || hasFoundDisks(n) {
			return true, hint.Add(fmt.Errorf("%s is created, but its nodes do not start", n.Name), "kubectl synod status "+n.Name+" says why")
		}
		ready := meta.FindStatusCondition(n.Status.Conditions, "Ready")
		if ready != nil && ready.Reason == v1alpha1.ReasonEarlierData {
			return true, fmt.Errorf("%s is created, but its nodes do not start: %s", n.Name, ready.Message)
		}
		message := ""
		for _, kind := range []string{"Ready", model.ConditionProgressing, model.ConditionStalled} { // the last one says most
			c := meta.FindStatusCondition(n.Status.Conditions, kind)
			if c != nil && c.Message != "" {
				message = c.Message
			}
		}
		if message != last && message != "" {
			fmt.Fprintln(p.errors, message)
			last = message
		}
		return false, nil
	})
}

// writeKeeping writes a file, and keeps another one of this name. That may belong to a network in another namespace.
func (p *session) writeKeeping(file string, text []byte) error {
	kept, err := wholefile.Keep(file, text, func([]byte) bool { return true })
	if err != nil {
		return err
	}
	if kept != "" {
		fmt.Fprintf(p.errors, "the earlier %s is kept as %s\n", file, kept)
	}
	return wholefile.Write(file, text, 0o644)
}
