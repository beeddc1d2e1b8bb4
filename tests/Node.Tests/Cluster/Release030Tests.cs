using System.Text.Json;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Weir.Node.Checking.Planning;
using Weir.Node.Cluster;
using Weir.Node.Platform.Http.Server;
using Weir.Node.RemoteConfig.Managed;
using Weir.Node.Tests.Operations;
using Weir.Node.Tests.Platform.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Fleet;
using Weir.Support;

namespace Weir.Node.Tests.Cluster;

/// <summary>Replays the messages of <see cref="Release030"/>.</summary>
public sealed class Release030Tests : OperatorTrial
{
    private readonly NodeNetwork _network = new();

    [Fact]
    public async Task A_writer_finds_codes_and_remedies_for_the_texts_of_a_host()
    {
        await using var writer = await StartWriterWithTroubledHostAsync();

        var problems = (await writer.GetAsync("/api/v1/overview")).GetProperty("problems").EnumerateArray().ToList();

        Assert.Contains(problems, problem => Describe(problem) is ("endpoint.unauthorized", var text)
            && text.Contains("t0"));
        Assert.Contains(problems, problem => Describe(problem) is ("lane.tenant_held", var text)
            && text.Contains("t1"));
        Assert.Contains(problems, problem => Describe(problem).Text.Contains("loki.source.syslog.taken")
            && $"{problem.GetProperty("remedy")}".Contains("port"));
    }

    [Fact]
    public async Task A_move_to_another_tenant_names_a_host_that_would_ignore_it()
    {
        await using var writer = await StartWriterWithTroubledHostAsync();
        var lane = (await writer.GetAsync("/api/v1/cluster")).GetProperty("lanes").EnumerateArray()
            .First(lane => lane.GetProperty("backlog_fragments").GetInt64() > 0);

        var (_, text) = await writer.PostAsync($"/api/v1/lanes/{lane.GetProperty("id")}/tenant?to=t0");

        var error = Assert.Single(JsonElement.Parse(text).GetProperty("errors").EnumerateArray());
        Assert.Contains("h0 runs an older release", error.GetString());
    }

    [Fact]
    public async Task Apply_rejects_controls_that_the_writer_would_ignore()
    {
        await using var writer = await AdminRig.StartAsync(new RecordedConfigStatus());
        Write("default.alloy", "logging { }");

        var exitCode = await InvokeAsync(
            [ConfigCommand.Create(PlanCommand.Create(), PlanCommand.ReviewAsync)],
            "config", "apply", Folder.FullName, "--pause-after-canary", "--addr", writer.Address.Authority);

        Assert.Equal(1, exitCode);
        Assert.Contains("upgrade the writers", $"{Errors}");
    }

    [Fact]
    public void An_upgraded_writer_finishes_a_rollout_with_a_host_that_is_not_upgraded()
    {
        var record = Release030.Read("running-rollout.pb", RolloutRecord.Parser);
        var revision = new Revision([new("default.alloy", "")]);
        var rollout = new ManagedRollout(
            record.Revision, record.PreviousRevision, id => id == "" ? Revision.Empty : revision, _ => false);
        var passed = new NodeState { Name = "h0", Managed = new() { Rollout = record.Id, File = "default.alloy" } };
        var canary = new Member(Assert.Single(record.Canaries), default, MemberCondition.Alive, default, passed);

        var waiting = ReadHost("host-before-trial.pb");
        record = rollout.Advance(record, [canary, waiting], default);
        var order = rollout.FindOrder(record, waiting);
        Assert.Equal((record.Id, "default.alloy", 0), (order?.Rollout, order?.File, order?.ConsentMs));

        record = rollout.Advance(record, [canary, ReadHost("host-on-trial.pb")], default);
        Assert.Equal(RolloutState.Running, record.State);

        record = rollout.Advance(record, [canary, ReadHost("host-after-trial.pb")], default);
        Assert.Equal(RolloutState.Complete, record.State);
    }

    private static Member ReadHost(string file)
    {
        var message = Release030.Read(file, NodeMessage.Parser);
        return new Member(message.From, default, MemberCondition.Alive, default, message.State);
    }

    private static (string? Code, string Text) Describe(JsonElement problem) =>
        (problem.GetProperty("code").GetString(), $"{problem.GetProperty("subject")}: {problem.GetProperty("cause")}");

    /// <summary>The endpoint rejects the host's tenant t0, t1 and t2 are held, and a syslog port is in use.</summary>
    private async Task<ClusterRig> StartWriterWithTroubledHostAsync()
    {
        var writer = await ClusterRig.StartAsync("w0", new ClusterLinks(_network.Join("w0")) { IsLinked = true });
        var message = Release030.Read("host-with-problems.pb", NodeMessage.Parser);
        message.State.ClockMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        _network.Deliver("w0", message.ToByteArray());
        await writer.UntilAsync("/api/v1/cluster", cluster => cluster.GetProperty("members").GetArrayLength() == 2);
        return writer;
    }

    private sealed class RecordedConfigStatus : IAdminRoutes
    {
        public void Map(IEndpointRouteBuilder routes) => routes.MapGet(ConfigStatus.Path, context =>
            AdminServer.TextAsync(context, 200, File.ReadAllText(Release030.GetPath("config-status.json"))));
    }
}
