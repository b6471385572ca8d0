package pods

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// suffixProxy ends the name of the Secret that has the URLs of proxies with a password.
const suffixProxy = "-proxy"

// proxy returns the variables about proxies for a pod of a network, and the data of the Secret that they name. More
// people may read pods than Secrets, so a URL with a password is only there.
func (d *Driver) proxy(network string) (env []corev1.EnvVar, secret map[string][]byte) {
	secret = map[string][]byte{}
	for _, variable := range d.o.Proxy {
		name, value, _ := strings.Cut(variable, "=")
		if !strings.Contains(value, "@") {
			env = append(env, corev1.EnvVar{Name: name, Value: value})
			continue
		}
		secret[name] = []byte(value)
		from := &corev1.SecretKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: network + suffixProxy}, Key: name}
		env = append(env, corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: from}})
	}
	return env, secret
}

// storeProxy writes the Secret that the variables of a pod name, if there is one.
func (d *Driver) storeProxy(ctx context.Context, pod *corev1.Pod) error {
	network := pod.OwnerReferences[0]
	_, data := d.proxy(network.Name)
	if len(data) == 0 {
		return nil
	}
	err := d.putSecret(ctx, key{pod.Namespace, network.Name}, network, network.Name+suffixProxy, &corev1.Secret{Data: data})
	if err != nil {
		return fmt.Errorf("store the password of the proxy: %w", err)
	}
	return nil
}
