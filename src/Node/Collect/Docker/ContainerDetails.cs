using System.Globalization;
using System.Text.Json;

namespace Weir.Node.Collect.Docker;

/// <summary>The fields of <c>docker inspect</c> that Weir uses.</summary>
/// <remarks>Docker.DotNet's model rejects the whole response when one unused value does not fit, such as a
/// <c>StopTimeout</c> beyond the range of <see cref="TimeSpan"/>.</remarks>
public sealed record ContainerDetails(
    DateTime Created, long RestartCount, InspectedConfig? Config, InspectedState? State,
    InspectedHostConfig? HostConfig, string Name = "", string? Image = null, InspectedNetworks? NetworkSettings = null);

/// <param name="Healthcheck">Untyped, so that an unexpected value cannot make the container unreadable.</param>
public sealed record InspectedConfig(
    bool Tty, IList<string>? Env, string? Image, IDictionary<string, JsonElement>? ExposedPorts = null,
    JsonElement? Healthcheck = null);

/// <param name="Ports">By number and protocol, such as <c>80/tcp</c>. Empty unless the container is running.</param>
public sealed record InspectedNetworks(
    IDictionary<string, InspectedBinding[]?>? Ports, IDictionary<string, InspectedNetwork?>? Networks);

public sealed record InspectedNetwork(string? IPAddress);

public sealed record InspectedBinding(string? HostIp, string? HostPort);

public sealed record InspectedState(
    string? Status, bool Running, long Pid, string? StartedAt, string? FinishedAt, string? Error = null,
    bool OOMKilled = false, InspectedHealth? Health = null);

/// <param name="Log">The last five health check results. They stay raw JSON, so that an unexpected value cannot fail
/// the inspection.</param>
public sealed record InspectedHealth(string? Status, JsonElement? Log = null);

public sealed record InspectedHostConfig(
    InspectedLogConfig? LogConfig, bool AutoRemove = false, InspectedRestartPolicy? RestartPolicy = null,
    IDictionary<string, InspectedBinding[]?>? PortBindings = null);

public sealed record InspectedRestartPolicy(string? Name);

public sealed record InspectedLogConfig(string? Type, IDictionary<string, string>? Config = null)
{
    /// <summary>Whether the log is not rotated by size, so that a missing read position need not mean that rotation has
    /// removed unread lines. This is true for journald, which also removes entries by age and at a reboot, and for
    /// json-file without <c>max-size</c>, which only an operator shortens. False if the options of json-file are
    /// unknown.</summary>
    internal bool HasNoSizeLimit => Type == "journald" || (Type == "json-file" && Config is not null && !Rotates);

    /// <summary>Whether the engine rotates the log files. json-file rotates only with <c>max-size</c>, and journald and
    /// k8s-file do not. The local driver always rotates, and so does the cache from which Docker serves the logs of all
    /// other drivers.</summary>
    internal bool Rotates =>
        Type == "json-file" ? Config?.ContainsKey("max-size") == true : Type is not (null or "journald" or "k8s-file");

    /// <summary>Whether rotated files are compressed. Compression is on by default, except with the json-file
    /// driver.</summary>
    internal bool IsCompressed()
    {
        var option = Type is "json-file" or "local" ? "compress" : "cache-compress";
        if (Config is null || !Config.TryGetValue(option, out var text)) return Rotates && Type != "json-file";
        return Rotates && text is ['1' or 't' or 'T', ..];
    }

    /// <returns>The size at which a file is rotated; 0 if none is.</returns>
    internal long GetFileBytes()
    {
        const long DefaultBytes = 20_000_000; // the default of the local driver and of the cache
        if (!Rotates) return 0;
        var option = Type is "json-file" or "local" ? "max-size" : "cache-max-size";
        if (Config is null || !Config.TryGetValue(option, out var text) || text is null) return DefaultBytes;
        var size = text.ToUpperInvariant().TrimEnd('B').TrimEnd('I');
        var power = size.Length == 0 ? 0 : "KMGTP".IndexOf(size[^1], StringComparison.Ordinal) + 1;
        var isNumber = double.TryParse(power > 0 ? size[..^1] : size, CultureInfo.InvariantCulture, out var number);
        return isNumber && number > 0 ? (long)(number * Math.Pow(1000, power)) : DefaultBytes;
    }
}
