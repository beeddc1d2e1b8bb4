using static Weir.Node.Tests.Watch.HostChecks.Workloads.ClusterObjects;

namespace Weir.Node.Tests.Watch.HostChecks.Workloads;

/// <summary>The kubelet's reasons for waiting and ending, the phases of a pod, and an invented value for each. Each is
/// tried in a sole replica, beside a ready one, and in a Job.</summary>
public sealed class PodVocabularyTests
{
    [Theory]
    [InlineData("ContainerCreating")]
    [InlineData("PodInitializing")]
    [InlineData("CrashLoopBackOff")]
    [InlineData("ErrImagePull")]
    [InlineData("ImagePullBackOff")]
    [InlineData("ErrImageNeverPull")]
    [InlineData("InvalidImageName")]
    [InlineData("ImageInspectError")]
    [InlineData("RegistryUnavailable")]
    [InlineData("SignatureValidationFailed")]
    [InlineData("CreateContainerConfigError")]
    [InlineData("CreateContainerError")]
    [InlineData("PreCreateHookError")]
    [InlineData("PreStartHookError")]
    [InlineData("PostStartHookError")]
    [InlineData("RunContainerError")]
    [InlineData("KillContainerError")]
    [InlineData("CreatePodSandboxError")]
    [InlineData("ConfigPodSandboxError")]
    [InlineData("KillPodSandboxError")]
    [InlineData("ContainerStatusUnknown")]
    [InlineData("Invented")]
    public void A_container_that_keeps_waiting_is_a_finding_that_quotes_its_reason(string reason) =>
        Assert.All(Play("Pending", _ => $"'state': {{'waiting': {{'reason': '{reason}'}}}}"), rig =>
        {
            AssertOutcome(rig, Outcome.Finding);
            Assert.Contains(reason, rig.Sent[0].Annotations["summary"]);
        });

    [Theory]
    [InlineData("Completed", 0)]
    [InlineData("Error", 1)]
    [InlineData("OOMKilled", 137)]
    [InlineData("OOMKilled", 0)]
    [InlineData("StartError", 128)]
    [InlineData("ContainerCannotRun", 128)]
    [InlineData("ContainerStatusUnknown", 137)]
    [InlineData("Unknown", 255)]
    [InlineData("Invented", 0)]
    [InlineData("Invented", 1)]
    public void A_container_that_does_not_run_again_is_a_finding(string reason, int code) => Assert.All(
        Play("Running", rig => rig.BackOff(code, reason, ranFor: 300)), rig => AssertOutcome(rig, Outcome.Finding));

    [Theory]
    [InlineData("Running", true, Outcome.Working)]
    [InlineData("Running", false, Outcome.Finding)]
    [InlineData("Pending", false, Outcome.Finding)]
    [InlineData("Unknown", true, Outcome.Finding)]
    [InlineData("Invented", true, Outcome.Finding)]
    public void A_server_has_to_be_ready_and_a_Job_only_has_to_run(string phase, bool isReady, Outcome outcome) =>
        Assert.All(Play(phase, _ => isReady ? Running : Unready),
            rig => AssertOutcome(rig, rig["db"].Workload.IsBatch ? Outcome.RunningJob : outcome));

    [Theory]
    [InlineData("Succeeded")]
    [InlineData("Failed")]
    public void A_pod_that_has_ended_needs_a_replacement_while_its_owner_wants_one(string phase) =>
        Assert.All(Play(phase, _ => ""), rig => AssertOutcome(rig, Outcome.Finding));

    private static void AssertOutcome(ClusterRig rig, Outcome outcome)
    {
        outcome.AssertIs(rig["db"].Condition, rig.Sent.Count > 0);
        Assert.InRange(rig.Sent.Count, 0, 1);
    }

    private static IEnumerable<ClusterRig> Play(string phase, Func<ClusterRig, string> container)
    {
        for (var replicas = 0; replicas <= 2; replicas++)
        {
            var rig = new ClusterRig();
            var isReady = container(rig) == Running;
            var isJob = replicas == 0;
            if (isJob) rig.Put("Job", "db");
            else rig.PutSet(replicas, ready: isReady ? replicas : replicas - 1);
            rig.Put("Pod", $"db-{replicas}", Owner(isJob ? "Job" : "StatefulSet", "db"),
                isJob ? "'restartPolicy': 'OnFailure'" : "", $$"""
                'phase': '{{phase}}', 'startTime': {{rig.Ago(phase == "Pending" ? 0 : 3600)}},
                {{rig.Condition("Ready", isReady)}} 'containerStatuses': [{'name': 'app', {{container(rig)}} }]
                """);
            rig.Run(900);
            yield return rig;
        }
    }
}
