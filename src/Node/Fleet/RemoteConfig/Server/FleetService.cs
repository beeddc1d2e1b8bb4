using Weir.Protocol.Collectors;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Server;

/// <summary>The server has no configuration for a node. The message is meant for the node's operator.</summary>
internal sealed class NoConfigurationException(string message) : Exception(message);

/// <summary>A file as <c>weir rollout</c> shows it.</summary>
/// <param name="Version">The newest valid version of the file.</param>
/// <param name="Nodes">The number of nodes that the file is selected for.</param>
/// <param name="Updated">How many of them run the newest version.</param>
/// <param name="Stopped">Why the rollout has stopped, or "" if it has not.</param>
/// <param name="Mistake">Why the text on disk is not served, or "" if it is served.</param>
internal sealed record FileView(string Name, string Version, int Nodes, int Updated, string Stopped, string Mistake);

/// <summary>The response of <c>/api/v1/rollout</c>.</summary>
internal sealed record RolloutView(
    DateTimeOffset Time, IReadOnlyList<FileView> Files, IReadOnlyList<FleetNode> Nodes);

/// <summary>Decides which configuration each node gets. Every decision is stored on disk before a node learns of
/// it.</summary>
internal sealed class FleetService(Rollout rollout, VersionFolder versions, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, string> _mistakes = new(StringComparer.Ordinal);
    private long _kept = rollout.Decisions;

    public RolloutView View
    {
        get
        {
            lock (_gate)
            {
                var state = rollout.State;
                var names = state.Files.Select(file => file.Name).Union(_mistakes.Keys).Order(StringComparer.Ordinal);
                return new RolloutView(
                    time.GetUtcNow(), [.. names.Select(name => ViewOf(name, state))], state.Nodes);
            }
        }
    }

    /// <summary>Withdraws all files except these.</summary>
    public void KeepOnly(IReadOnlyCollection<string> files) => Change(() =>
    {
        foreach (var gone in rollout.Files.Except(files).ToList()) rollout.Withdraw(gone);
        foreach (var gone in _mistakes.Keys.Except(files).ToList()) _mistakes.Remove(gone);
    });

    /// <param name="text">The file's text, which must be valid.</param>
    public void Offer(string file, string text) => Change(() =>
    {
        _mistakes.Remove(file);
        rollout.Offer(file, versions.Add(text));
    });

    /// <summary>Records that a file's text is invalid. Its previous version is still served.</summary>
    public void Refuse(string file, string mistake)
    {
        lock (_gate) _mistakes[file] = mistake;
    }

    public void Register(CollectorRegistration registration) =>
        Change(() => rollout.Register(registration, time.GetUtcNow()));

    /// <returns>False if the node is unknown.</returns>
    public bool Forget(string node)
    {
        var isKnown = false;
        Change(() =>
        {
            var id = rollout.State.Nodes.FirstOrDefault(one => one.Id == node || one.Name == node)?.Id;
            isKnown = id is not null && rollout.Forget(id);
        });
        return isKnown;
    }

    /// <exception cref="NoConfigurationException">No file matches this node.</exception>
    public CollectorAnswer Answer(CollectorRequest request)
    {
        var version = "";
        Change(() =>
        {
            var host = request.Attributes.GetValueOrDefault(FileSelection.HostAttribute, request.Id);
            var file = FileSelection.FindForHost(rollout.Files, request.Id, host, request.Attributes)
                ?? throw new NoConfigurationException(
                    "the server has no valid file for this node; create default.alloy there, which applies to all "
                    + "nodes, and see `weir rollout`");
            version = rollout.Choose(request, file, time.GetUtcNow());
        });
        // Answer "unchanged" also for a version that this server lacks. It came from another server, and the node keeps
        // it until its turn in the rollout.
        return version == request.Hash || versions.Find(version) is not { } text
            ? new CollectorAnswer("", request.Hash, true) : new CollectorAnswer(text, version, false);
    }

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            if (_kept == rollout.Decisions) return;
            versions.Keep(rollout.State);
            _kept = rollout.Decisions;
        }
    }

    private FileView ViewOf(string name, FleetState state)
    {
        var mistake = _mistakes.GetValueOrDefault(name, "");
        if (state.Files.FirstOrDefault(file => file.Name == name) is not { } served)
            return new FileView(name, "", 0, 0, "", mistake);
        var nodes = state.Nodes.Where(node => node.File == name).ToList();
        return new FileView(
            name, served.Newest, nodes.Count,
            nodes.Count(node => node.Given == served.Newest && node.RunsSince is not null),
            rollout.ComplaintOf(name) ?? "", mistake);
    }
}
