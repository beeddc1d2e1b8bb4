namespace Weir.Node.Collect.Docker;

/// <summary>The last known states of containers, which decide whether an event is a change. They are stored with the
/// position of the events.</summary>
/// <seealso href="docs/formats/docker-positions.md"/>
internal sealed class ContainerStates(string stored)
{
    /// <summary>Beyond this many containers, the oldest exit is evicted, or the oldest health result if there is no
    /// exit. The stored text therefore has at most 23 KiB.</summary>
    private const int ContainersMax = 1024;

    private const int ShortIdLength = 12;

    // "ID" for a container that has exited, and "ID=RESULT" for the last health check of a running one.
    private readonly List<string> _states = [.. stored.Split(' ', StringSplitOptions.RemoveEmptyEntries)];

    public void NoteExit(string id) => Replace(Shorten(id), Shorten(id));

    /// <returns>Whether the container had exited before.</returns>
    public bool NoteStart(string id) => Replace(Shorten(id), null) == Shorten(id);

    /// <returns>Whether the result differs from the last one of this run.</returns>
    public bool NoteHealth(string id, string result)
    {
        var state = $"{Shorten(id)}={result}";
        // A health check can finish after its container has exited.
        if (_states.Contains(state) || _states.Contains(Shorten(id))) return false;
        Replace(Shorten(id), state);
        return true;
    }

    public override string ToString() => string.Join(' ', _states);

    private static string Shorten(string id) => id[..Math.Min(id.Length, ShortIdLength)];

    /// <returns>The former state; null if there was none.</returns>
    private string? Replace(string id, string? state)
    {
        var prefix = id + "=";
        var former = _states.Find(one => one == id || one.StartsWith(prefix, StringComparison.Ordinal));
        if (former is not null) _states.Remove(former);
        if (state is not null) _states.Add(state);
        // Exits are evicted first, because most belong to containers that were removed long ago.
        if (_states.Count > ContainersMax) _states.RemoveAt(Math.Max(0, _states.FindIndex(one => !one.Contains('='))));
        return former;
    }
}
