using Weir.Protocol.Collectors;

namespace Weir.Routing.Fleet;

/// <summary>
/// Says which version of its file each node gets. A new version goes to a few nodes at a time, to the next ones when
/// these run it and are well, and to no other as soon as one refuses it or turns unhealthy.
/// </summary>
/// <remarks>Nothing is decided by a timer: nodes ask again and again, and each request is a chance to go on. What makes
/// a rollout stop is looked up each time, so it goes on by itself when the node is well again. The version that ran
/// well everywhere goes to all nodes at once: taking a change back must be quick.</remarks>
/// <param name="state">As it was left.</param>
/// <param name="settles">How long a node must run a new version well before the next one gets it.</param>
/// <param name="together">How many nodes may be on trial at the same time.</param>
public sealed class Rollout(FleetState state, TimeSpan settles, int together)
{
    /// <summary>Who has not asked for so long does not keep a version from being proven.</summary>
    private static readonly TimeSpan GoneAfter = TimeSpan.FromHours(1);

    /// <summary>Who has not asked for so long is forgotten, unless it went with a version on trial.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromDays(7);

    private readonly Dictionary<string, FleetFile> _files = state.Files.ToDictionary(file => file.Name);
    private readonly Dictionary<string, FleetNode> _nodes = state.Nodes.ToDictionary(node => node.Id);

    public FleetState State => new(
        [.. _files.Values.OrderBy(file => file.Name, StringComparer.Ordinal)],
        [.. _nodes.Values.OrderBy(node => node.Name, StringComparer.Ordinal)]);

    /// <summary>Changes with every decision, which is to be kept before anybody learns of it.</summary>
    public long Decisions { get; private set; }

    /// <summary>The files without mistakes.</summary>
    public IReadOnlyCollection<string> Files => _files.Keys;

    /// <summary>A file has a text without mistakes.</summary>
    public void Offer(string file, string version)
    {
        var before = _files.GetValueOrDefault(file);
        if (before?.Newest == version) return;
        _files[file] = new FleetFile(file, version, before?.Proven ?? "");
        Decisions++;
    }

    /// <summary>A file is gone: its nodes get another one.</summary>
    public void Withdraw(string file)
    {
        if (_files.Remove(file)) Decisions++;
    }

    public void Register(CollectorRegistration registration, DateTimeOffset now)
    {
        // Containers come with new ids again and again.
        foreach (var old in _nodes.Values.Where(old => now - old.SeenAt > KeptFor && IsSettled(old)).ToList())
            _nodes.Remove(old.Id);
        var node = _nodes.GetValueOrDefault(registration.Id) ?? new FleetNode(registration.Id) { SeenAt = now };
        _nodes[node.Id] = node with { Name = registration.Name.Length > 0 ? registration.Name : registration.Id };
    }

    /// <summary>A node is not waited for any more.</summary>
    /// <returns>False: it is not known.</returns>
    public bool Forget(string id)
    {
        if (!_nodes.Remove(id)) return false;
        Decisions++;
        return true;
    }

    /// <param name="file">The one that is selected for the node.</param>
    /// <returns>The version that the node is to run.</returns>
    public string Choose(CollectorRequest request, string file, DateTimeOffset now)
    {
        var node = Note(request, file, now);
        var (_, newest, proven) = _files[file];
        if (node.Given == newest || newest == proven) return Give(node, newest);
        // Where nothing runs, nothing can break.
        if (node.Given.Length == 0) return Give(node, proven.Length > 0 ? proven : newest);
        return CountFreePlaces(file) > 0 ? Give(node, newest) : node.Given;
    }

    /// <summary>Counts how many more nodes may get the newest version of a file now.</summary>
    private int CountFreePlaces(string file)
    {
        if (ComplaintOf(file) is not null) return 0;
        // One that went with a new version and never came back may have died of it: it stays on trial.
        return together - HavingNewest(file).Count(node => !IsSettled(node));
    }

    /// <summary>Why the newest version of a file goes to no other node; null: it does, or all have it.</summary>
    public string? ComplaintOf(string file) =>
        HavingNewest(file).Select(node => node.Complaint).FirstOrDefault(complaint => complaint is not null);

    /// <summary>What the node says of itself.</summary>
    private FleetNode Note(CollectorRequest request, string file, DateTimeOffset now)
    {
        var node = _nodes.GetValueOrDefault(request.Id) ?? new FleetNode(request.Id) { Name = request.Id };
        // One that this server does not know runs what another gave it, or this one before it lost its state.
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

    /// <summary>The newest version is proven when all nodes of the file run it well.</summary>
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

    /// <summary>It has said so itself after that time: one that took a version and died is not settled.</summary>
    private bool IsSettled(FleetNode node) => node.RunsSince is { } since && node.SeenAt - since >= settles;
}
