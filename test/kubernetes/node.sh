#!/usr/bin/env bash
# Usage: isolate.sh node.sh COMMAND...
# Starts a Kubernetes cluster of one node, and runs a command as its administrator. The logs of its parts are in /var/log.
set -euo pipefail
[[ $PPID == 1 && $(hostname) == node ]] || { echo 'run this with isolate.sh' >&2 && exit 1; }
here=$(realpath "$(dirname "$0")")
config=$here/testdata/node dir=/var/lib/node address=10.200.0.1
export KUBECONFIG=$dir/kubeconfig KUBECACHEDIR=$dir/cache HELM_CACHE_HOME=$dir/cache
mkdir -p $dir/pause /var/lib/kubelet/seccomp

start() { "$@" &> "/var/log/$1.log" & }

await() {
	local deadline=$((SECONDS + 300))
	until "$@" &> /var/log/await.log; do
		((SECONDS < deadline)) || { tail -n 15 /var/log/*.log && echo "gave up waiting for: $*" && exit 1; }
		sleep 1
	done
}

# The bridge has a fixed MAC address, or it would change with the pods. No route leads out of this network.
ip link add pods address 02:00:00:00:00:01 type bridge
ip address add $address/24 dev pods
ip link set pods up
ip route add default dev pods

# All parts share one key and one token.
await openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=node -addext subjectAltName=IP:$address,IP:10.201.0.1 -keyout $dir/key -out $dir/certificate
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" > $dir/tokens
install -m 600 /dev/stdin "$KUBECONFIG" <<-END
	apiVersion: v1
	kind: Config
	clusters: [{name: node, cluster: {server: "https://$address:6443", certificate-authority: $dir/certificate}}]
	users: [{name: admin, user: {token: "$token"}}]
	contexts: [{name: node, context: {cluster: node, user: admin}}]
	current-context: node
END

cp -r "$config/cni" $dir
start containerd --config "$config/containerd.toml"
start etcd --data-dir $dir/etcd --unsafe-no-fsync
start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $address --service-cluster-ip-range 10.201.0.0/24 \
	--tls-cert-file $dir/certificate --tls-private-key-file $dir/key --token-auth-file $dir/tokens --authorization-mode RBAC \
	--service-account-issuer https://$address:6443 --service-account-key-file $dir/key --service-account-signing-key-file $dir/key \
	--kubelet-preferred-address-types InternalIP

# The pause container only holds the namespaces of a pod.
gcc -static -x c -o $dir/pause/pause - <<< 'int pause(void); int main(void) { for (;;) pause(); }'
"$here/../../packaging/oci.sh" $dir/pause localhost/pause:1 '{"Entrypoint": ["/pause"]}' > $dir/pause.tar
await ctr --namespace k8s.io images import $dir/pause.tar

await kubectl get --raw /readyz
start kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --flex-volume-plugin-dir $dir/plugins --root-ca-file $dir/certificate
start kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false
start kubelet --kubeconfig "$KUBECONFIG" --config "$config/kubelet.yaml" --node-ip $address
start kube-proxy --kubeconfig "$KUBECONFIG" --conntrack-max-per-core 0 --oom-score-adj 0 --masquerade-all
start coredns -conf "$config/Corefile"
await kubectl wait --for condition=Ready node/node
await kubectl get serviceaccount default

# Local volumes belong to root, like new disks, until the kubelet applies a pod's fsGroup.
for volume in disk-{0..8}; do
	mkdir -p "$dir/$volume/lost+found"
	sed "s/NAME/$volume/" "$config/volume.yaml" | kubectl create -f - > /dev/null
done

"$@"
