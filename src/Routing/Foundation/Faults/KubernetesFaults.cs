namespace Weir.Routing.Foundation.Faults;

/// <summary>Faults of a Kubernetes API server, and of the logs of pods.</summary>
internal static class KubernetesFaults
{
    public static readonly FaultKind ClientUnusable = new("kubernetes.client_unusable", FaultLevel.Error)
    {
        Meaning = "The component has no cluster to connect to, or cannot load its kubeconfig or certificates.",
        Cause = "{error}",
        Remedy = "run Weir in a pod with a service account[[, or correct {own_api_client}]]",
    };

    public static readonly FaultKind Unreachable = new("kubernetes.unreachable", FaultLevel.Error)
    {
        Meaning = "The API server cannot be reached or does not respond. The last targets and metadata stay in use.",
        Cause = "a request to the cluster at {subject} failed: {error}",
        Remedy = "check that the API server is running, and that network policies and TLS settings let Weir reach it",
    };

    public static readonly FaultKind Unauthorized = new("kubernetes.unauthorized", FaultLevel.Error)
    {
        Meaning = "The API server rejected Weir's credentials with 401.",
        Cause = "a request to the cluster at {subject} failed: {error}",
        Remedy = "renew the token or client certificate, or check that the pod's service account still exists",
    };

    public static readonly FaultKind Forbidden = new("kubernetes.forbidden", FaultLevel.Error)
    {
        Meaning = "The API server rejected a request with 403.",
        Cause = "a request to the cluster at {subject} failed: {error}",
        Remedy = "grant Weir's service account permission to get, list and watch this resource",
    };

    public static readonly FaultKind ResourceUnknown = new("kubernetes.resource_unknown", FaultLevel.Error)
    {
        Meaning = "The API server does not know the requested kind of resource.",
        Cause = "a request to the cluster at {subject} failed: {error}",
        Remedy = "install the resource's CustomResourceDefinition, or correct the address of the API server",
    };

    public static readonly FaultKind ApiFailed = new("kubernetes.api_failed", FaultLevel.Error)
    {
        Meaning = "The API server returned an error or an invalid response, possibly inside a watch that it had "
            + "accepted.",
        Cause = "a request to the cluster at {subject} failed: {error}",
        Remedy = "[[{redirected:unless}check the component's selectors, and the health of the API server "
            + "(`kubectl get --raw /readyz`)]]"
            + "[[{redirected:if}use an address of the API server that does not redirect]]",
    };

    public static readonly FaultKind LogForbidden = new("kubernetes.log_forbidden", FaultLevel.Error)
    {
        Meaning = "Weir's service account may not read the log of a pod.",
        Cause = "cannot read the logs of {subject}: {error}",
        Remedy = "allow the service account to get pods and pods/log. The ClusterRole weir-pod-logs in "
            + "deploy/kubernetes/pod-logs does that: kustomize edit add component ../pod-logs",
        Summary = "{count:container log} cannot be read",
    };

    public static readonly FaultKind LogUnreadable = new("kubernetes.log_unreadable", FaultLevel.Error)
    {
        Meaning = "For 30 seconds, requests for a container's log have failed, hung, or returned only errors in their "
            + "body. Or two connections in a row stayed silent although the log has new lines.",
        Cause = "cannot read the logs of {subject}: {error}",
        Remedy = "check [[`kubectl -n {namespace} logs {pod} -c {container} --follow`]][[{pod:unless}this container's "
            + "log with kubectl]], and any proxy in front of the API server",
        Summary = "{count:container log} cannot be read",
    };

    public static readonly FaultKind LogRemoved = new("loss.pod_log_removed", FaultLevel.Warning)
    {
        Meaning = "A whole run of a container was missed, the kubelet rotated Weir's position out of a log, or a pod "
            + "was deleted with lines that Weir knew to be unread. The number of lost lines is unknown.",
        Cause = "{count:container log} lost unread lines to a restart, rotation or deletion",
        Remedy = "the node's log names the pods and times; raise the kubelet's containerLogMaxSize, or read "
            + "/var/log/pods with loki.source.file, because the API serves only the newest file of the last two runs",
        Runbook = "WeirEntriesLost",
    };

    public static readonly FaultKind NodeWithoutAgent = new("kubernetes.node_without_agent", FaultLevel.Error)
    {
        Meaning = "A Kubernetes node is ready, but its agent has not been ready for five minutes, or is in a crash "
            + "loop. The logs of its pods are not being collected.",
        Cause = "Kubernetes node {subject} has no working agent[[: {error}]]",
        Remedy = "[[read the agent's error with `kubectl -n {namespace} logs {crashed_pod} --tail 20`; ]]"
            + "read its state and events with `kubectl -n {namespace} describe {resource}`",
        Summary = "{count:Kubernetes node} without a working agent",
        Effect = HealthEffect.None,
    };

    public static readonly FaultKind WorkloadsUnchecked = new("kubernetes.workloads_unchecked", FaultLevel.Warning)
    {
        Meaning = "The workload watcher cannot read some objects. Open findings stay open, and events still flow.",
        Cause = "Kubernetes workloads are not fully checked: {error}",
        Remedy = "grant Weir's service account permission to list and watch this resource; or remove the workloads "
            + "block (Helm: events.workloads.enabled=false)",
        Summary = "Kubernetes workloads are not fully checked",
        Effect = HealthEffect.None,
    };

    public static readonly FaultKind WatcherMissing = new("kubernetes.watcher_missing", FaultLevel.Warning)
    {
        Meaning = "The host that watched the workloads of a cluster went silent a minute ago, or stopped 15 minutes "
            + "ago, and has no successor. No new trouble of those workloads is reported.",
        Cause = "Kubernetes workloads are not checked: their watcher "
            + "[[{has_died:if}went silent]][[{has_died:unless}has stopped]], and no other has taken over",
        Remedy = "start the watcher again (Helm: find its pod with "
            + "`kubectl get pods -A -o wide -l app.kubernetes.io/component=events`); "
            + "if the cluster no longer needs watching, run `weir cluster forget {id}`",
    };

    public static readonly FaultKind TooManyObjects = new("kubernetes.too_many_objects", FaultLevel.Warning)
    {
        Meaning = "The cluster is too large for the workload watcher, which has stopped and tries again every hour. "
            + "Open findings stay open, and events still flow.",
        Cause = "Kubernetes workloads are not checked: the cluster has more than {limit} pods, nodes and controllers",
        Remedy = "delete finished Jobs and old ReplicaSets; or remove the workloads block (Helm: "
            + "events.workloads.enabled=false)",
        Summary = "Kubernetes workloads are not checked",
        Effect = HealthEffect.None,
    };

    public static readonly FaultKind PodLogsInvalid = new("kubernetes.podlogs_invalid", FaultLevel.Error)
    {
        Meaning = "A PodLogs object has an invalid selector or relabeling rule. The other objects still apply.",
        Cause = "a PodLogs object cannot be used: {error}",
        Remedy = "correct the object with `kubectl -n NAMESPACE edit podlogs NAME`",
    };
}
