using Weir.Routing.Foundation.Ports;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Pipeline.Discovery;

/// <summary>Writes a debug line when a component finds, keeps, drops or loses a target. Targets that have not changed
/// are not logged again.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class TargetLog(IProcessLog log, string component)
{
    private const string Found = "target found";
    private const string Kept = "target kept";
    private const string Dropped = "target dropped by a relabeling rule";
    private const string Gone = "target is gone";

    private Dictionary<string, string> _logged = [];

    /// <summary>The name by which an operator knows a target: its container, pod, file or address.</summary>
    public static string GetName(IReadOnlyDictionary<string, string> target)
    {
        if (target.TryGetValue("__meta_docker_container_name", out var container)) return container.TrimStart('/');
        if (target.TryGetValue("__meta_kubernetes_pod_name", out var pod))
            return $"{target.GetValueOrDefault("__meta_kubernetes_namespace")}/{pod}";
        if (target.TryGetValue("__path__", out var path)) return path;
        return target.TryGetValue("__address__", out var address) ? new DisplayUrl(address).ToString() : "(unnamed)";
    }

    /// <param name="names">All targets that a discovery has now.</param>
    public void NoteFound(IEnumerable<string> names) => Update(names.Select(name => (name, Found)));

    /// <summary>Notes the result of relabeling all targets.</summary>
    /// <remarks>A container has a target for each port. It counts as kept if any of them is.</remarks>
    /// <param name="kept">The targets that the rules have kept.</param>
    /// <param name="all">The targets before the rules.</param>
    public void NoteRelabeled(IEnumerable<string> kept, IEnumerable<string> all) =>
        Update(kept.Select(name => (name, Kept)).Concat(all.Select(name => (name, Dropped))));

    /// <param name="targets">The current targets, each with its log message. If a name occurs several times, its first
    /// message is used. Enumerated only if debug logging is enabled.</param>
    private void Update(IEnumerable<(string Name, string Message)> targets)
    {
        if (!log.IsEnabled(LogSeverity.Debug))
        {
            _logged.Clear();
            return;
        }

        var current = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, message) in targets)
        {
            if (current.TryAdd(name, message) && _logged.GetValueOrDefault(name) != message) Write(message, name);
        }

        foreach (var name in _logged.Keys.Except(current.Keys)) Write(Gone, name);
        _logged = current;
    }

    private void Write(string message, string name) =>
        log.Write(LogSeverity.Debug, component, message, new LogField("target", name));
}
