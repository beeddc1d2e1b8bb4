using System.Text.Json;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Application.Switching.Finishing;

/// <summary>A file, folder or glob in the arguments of a component.</summary>
/// <param name="Text">The path as it is written in the argument, so it may be relative.</param>
/// <param name="IsUpdated">Another program usually rewrites it, as with targets or a GeoIP database.</param>
internal sealed record NamedPath(string Text, bool IsUpdated = false);

/// <summary>A fault of a component, as the API shows it.</summary>
internal sealed record ReportedFault(string Component, string Code, string Subject, string Cause, string Remedy);

/// <summary>What a running node reads, and what it cannot access, from <c>/api/v1/components</c>.</summary>
internal sealed class NodeSnapshot
{
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromSeconds(30);

    /// <summary>The kinds of faults that can appear because the node runs as a different user or in a different sandbox
    /// than before. An endpoint's outage is not among them.</summary>
    private static readonly FaultKind[] AccessFaults =
    [
        FileFaults.Denied, FileFaults.FolderUnreadable, FileFaults.Skipped, FileFaults.Hidden, FileFaults.Unreadable,
        JournalFaults.Denied, JournalFaults.Missing, JournalFaults.Unreadable, JournalFaults.MachineUnknown,
        DockerFaults.SocketDenied, DockerFaults.SocketMissing,
        ListenerFaults.AddressInUse, ListenerFaults.PortDenied, ListenerFaults.AddressUnavailable,
        ListenerFaults.SocketMismatch, ListenerFaults.CredentialsUnusable,
        DiscoveryFaults.FileUnusable, DiscoveryFaults.ProcessesHidden,
        ExporterFaults.CollectorDenied, ExporterFaults.ProcessesDenied, ExporterFaults.IcmpDenied,
        ExporterFaults.EngineUnavailable,
        ComponentFaults.Crashed, ComponentFaults.ArgumentsRejected, ComponentFaults.Waiting,
    ];

    public NodeSnapshot(string json)
    {
        using var components = JsonDocument.Parse(json);
        foreach (var component in components.RootElement.EnumerateArray())
        {
            AddNamed("", component.GetProperty("arguments"));
            AddFollowed(component.GetProperty("status"));
            Faults.AddRange(
                from fault in component.GetProperty("health").GetProperty("faults").EnumerateArray()
                let code = GetText(fault, "code")
                where Array.Exists(AccessFaults, kind => kind.Code == code)
                select new ReportedFault(GetText(component, "id"), code, GetText(fault, "subject"),
                    GetText(fault, "cause"), GetText(fault, "remedy")));
        }
    }

    /// <summary>The log files that the node can read.</summary>
    public SortedSet<string> Followed { get; } = new(StringComparer.Ordinal);

    /// <summary>The paths and globs of log files in the configuration, including excluded and idle ones. A takeover
    /// never copies these files.</summary>
    public HashSet<string> Logs { get; } = [];

    public HashSet<NamedPath> Named { get; } = [];

    public List<ReportedFault> Faults { get; } = [];

    /// <exception cref="IOException">The unit does not run, or does not answer.</exception>
    public static async Task<NodeSnapshot> FetchAsync(string name)
    {
        var unit = await ServiceWait.UntilRunningAsync(await ServiceUnit.ShowAsync(name), ServiceWait.TimeMax, default);
        var address = unit.Address
            ?? throw new IOException($"{name} reports no address: run `sudo systemctl restart {name}` first");
        using var http = new HttpClient(new ServiceHandler(unit, address, usesToken: true)) { Timeout = AnswerWithin };
        try
        {
            return new NodeSnapshot(await http.GetStringAsync(new Uri(address, "/api/v1/components")));
        }
        catch (Exception failed) when (failed is HttpRequestException or TaskCanceledException or JsonException)
        {
            throw new IOException($"cannot ask {name} at {address} what it reads: {failed.Message}", failed);
        }
    }

    /// <summary>Lists the faults that the node did not have before the move. Only those are a reason to undo
    /// it.</summary>
    public List<ReportedFault> ListNewFaults(NodeSnapshot before) => Faults.FindAll(fault => !before.Faults.Exists(
        known => known.Component == fault.Component && known.Code == fault.Code));

    private static string GetText(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out var value) ? value.GetString() ?? "" : "";

    private void AddFollowed(JsonElement status)
    {
        if (status.ValueKind != JsonValueKind.Array) return;
        foreach (var tail in status.EnumerateArray())
        {
            var isFile = tail.ValueKind == JsonValueKind.Object && tail.TryGetProperty("inode", out _);
            if (isFile && GetText(tail, "problem").Length == 0) Followed.Add(GetText(tail, "path"));
        }
    }

    private void AddNamed(string argument, JsonElement value, bool isLabel = false)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Object:
                var hasLabels = argument is "targets" or "path_targets" or "labels" or "external_labels" or "values";
                foreach (var field in value.EnumerateObject()) AddNamed(field.Name, field.Value, hasLabels);
                break;
            case JsonValueKind.Array:
                foreach (var item in value.EnumerateArray()) AddNamed(argument, item);
                break;
            case JsonValueKind.String when argument is "__path__" or "__path_exclude__" or "include" or "exclude"
                or "scrape_failure_log_file":
                Logs.Add(value.GetString()!);
                break;
            case JsonValueKind.String when !isLabel && !value.ValueEquals(""):
                var isUpdated = argument is "files" or "rule_files" or "tenant_rules" or "tenants_file" or "db";
                var isFile = argument is "file" or "filename" or "token_file_path"
                    || argument.EndsWith("_file", StringComparison.Ordinal);
                if (isUpdated || isFile) Named.Add(new NamedPath(value.GetString()!, isUpdated));
                break;
        }
    }
}
