using Weir.Protocol.Collectors;

namespace Weir.Routing.Rollouts;

/// <summary>Decides which version of its file each node gets. A new version goes to a few nodes at a time, and to the
/// next nodes once these run it and are healthy. It goes no further as soon as a node rejects it or becomes
/// unhealthy.</summary>
/// <remarks>There is no timer: nodes poll, and each request can advance the rollout. The reason to halt is evaluated on
/// each request, so the rollout resumes by itself when the node is healthy again. The proven version goes to all nodes
/// at once, because reverting a change must be quick.</remarks>
/// <param name="state">The persisted state to continue from.</param>
/// <param name="settles">How long a node must run a new version before the next node gets it.</param>
/// <param name="together">How many nodes may be on trial at the same time.</param>
public sealed class Rollout(FleetState state, TimeSpan settles, int together)
{
    /// <summary>A node that has not polled for this long does not prevent a version from being proven.</summary>
    private static readonly TimeSpan GoneAfter = TimeSpan.FromHours(1);

    /// <summary>A node that has not polled for this long is forgotten, but only if it had run its version for the whole
    /// settling time. A node that disappeared earlier may have crashed because of that version.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromDays(7);

    private readonly Dictionary<string, FleetFile> _files = state.Files.ToDictionary(file => file.Name);
    private readonly Dictionary<string, FleetNode> _nodes = state.Nodes.ToDictionary(node => node.Id);

    public FleetState State => new(
        [.. _files.Values.OrderBy(file => file.Name, StringComparer.Ordinal)],
        [.. _nodes.Values.OrderBy(node => node.Name, StringComparer.Ordinal)]);

    /// <summary>Incremented by every decision. The caller must persist the state before it tells a node about a
    /// decision.</summary>
    public long Decisions { get; private set; }

    /// <summary>The names of the files that have a valid version.</summary>
    public IReadOnlyCollection<string> Files => _files.Keys;

    /// <summary>Registers a valid version as the newest version of a file.</summary>
    public void Offer(string file, string version)
    {
        var before = _files.GetValueOrDefault(file);
        if (before?.Newest == version) return;
        _files[file] = new FleetFile(file, version, before?.Proven ?? "");
        Decisions++;
    }

    /// <summary>Removes a deleted file. Its nodes then get another file.</summary>
    public void Withdraw(string file)
    {
        if (_files.Remove(file)) Decisions++;
    }

    public void Register(CollectorRegistration registration, DateTimeOffset now)
    {
        // Remove stale nodes, because containers keep registering with new ids.
        foreach (var old in _nodes.Values.Where(old => now - old.SeenAt > KeptFor && IsSettled(old)).ToList())
            _nodes.Remove(old.Id);
        var node = _nodes.GetValueOrDefault(registration.Id) ?? new FleetNode(registration.Id) { SeenAt = now };
        _nodes[node.Id] = node with { Name = registration.Name.Length > 0 ? registration.Name : registration.Id };
    }

    /// <summary>Removes a node, so that rollouts no longer wait for it.</summary>
    /// <returns>False if the node is unknown.</returns>
    public bool Forget(string id)
    {
        if (!_nodes.Remove(id)) return false;
        Decisions++;
        return true;
    }

    /// <param name="file">The file that is selected for the node.</param>
    /// <returns>The version that the node is to run.</returns>
    public string Choose(CollectorRequest request, string file, DateTimeOffset now)
    {
        var node = Note(request, file, now);
        var (_, newest, proven) = _files[file];
        if (node.Given == newest || newest == proven) return Give(node, newest);
        // A node without a configuration has nothing to break, so it does not wait for its turn.
        if (node.Given.Length == 0) return Give(node, proven.Length > 0 ? proven : newest);
        return CountFreePlaces(file) > 0 ? Give(node, newest) : node.Given;
    }

    /// <summary>Counts how many more nodes may get the newest version of a file now.</summary>
    private int CountFreePlaces(string file)
    {
        if (ComplaintOf(file) is not null) return 0;
        // A node that disappeared with a new version may have crashed because of it, so it stays on trial.
        return together - HavingNewest(file).Count(node => !IsSettled(node));
    }

    /// <summary>Returns the reason why the rollout of a file's newest version is halted, or null if it is
    /// not.</summary>
    public string? ComplaintOf(string file) =>
        HavingNewest(file).Select(node => node.Complaint).FirstOrDefault(complaint => complaint is not null);

    /// <summary>Records the state that the node reports in its request.</summary>
    private FleetNode Note(CollectorRequest request, string file, DateTimeOffset now)
    {
        var node = _nodes.GetValueOrDefault(request.Id) ?? new FleetNode(request.Id) { Name = request.Id };
        // If this server has given the node nothing yet, adopt the version that it reports. That came from another
        // server, or from this one before it lost its state.
        var given = node.Given.Length > 0 ? node.Given : request.Hash;
        var runs = request.Hash == given && given.Length > 0
            && request.Outcome is (ConfigurationOutcome.Applied or ConfigurationOutcome.Unset);
        node = node with
        {
            File = file, Given = given, Has = request.Hash, Outcome = request.Outcome, Error = request.Error,
            Trouble = request.Trouble, WasTroubled = node.WasTroubled && request.Trouble.Length > 0,
            RunsSince = runs ? node.RunsSince ?? now : null, SeenAt = now,
        };
        _nodes[node.Id] = node;
        Conclude(file, now);
        return node;
    }

    private string Give(FleetNode node, string version)
    {
        if (node.Given == version) return version;
        _nodes[node.Id] = node with { Given = version, WasTroubled = node.Trouble.Length > 0, RunsSince = null };
        Decisions++;
        return version;
    }

    /// <summary>Marks the newest version as proven once all nodes of the file have run it without a problem.</summary>
    private void Conclude(string file, DateTimeOffset now)
    {
        var (_, newest, proven) = _files[file];
        if (newest == proven || ComplaintOf(file) is not null) return;
        var nodes = _nodes.Values.Where(node => node.File == file && now - node.SeenAt < GoneAfter);
        if (!nodes.All(node => node.Given == newest && IsSettled(node))) return;
        _files[file] = _files[file] with { Proven = newest };
        Decisions++;
    }

    private IEnumerable<FleetNode> HavingNewest(string file) =>
        _nodes.Values.Where(node => node.File == file && node.Given == _files[file].Newest);

    /// <summary>Whether the node still reported the version after the settling time. A node that crashed with the
    /// version is not settled.</summary>
    private bool IsSettled(FleetNode node) => node.RunsSince is { } since && node.SeenAt - since >= settles;
}
