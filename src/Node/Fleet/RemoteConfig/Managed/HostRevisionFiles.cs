using System.Globalization;
using System.Text.Json;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Cluster;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Managed;

/// <summary>The stored form of a host's last good revision.</summary>
/// <param name="LoadedAtMs">When the host changed to this text, in Unix milliseconds; 0 if that is unknown.</param>
internal sealed record StoredRevision(long Rollout, string Revision, string File, string Text, long LoadedAtMs = 0);

/// <summary>A managed host's last good revision, and the state of its trials.</summary>
/// <param name="folder">The folder of the host's membership.</param>
/// <remarks>Every method throws <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/>.</remarks>
internal sealed class HostRevisionFiles(string folder)
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly string _good = Path.Combine(folder, "revision");
    private readonly string _trial = Path.Combine(folder, "revision-trial");
    private readonly string _untested = Path.Combine(folder, "revision-untested");
    private readonly string _leftovers = Path.Combine(folder, "revision-leftovers");
    private readonly string _consent = Path.Combine(folder, "revision-consent");

    /// <summary>Whether the revision was planned without any lines, and no line has passed through it since.</summary>
    public bool IsUntested => File.Exists(_untested);

    /// <returns>The last good revision, or an empty one before the first.</returns>
    public (RunRevision Order, long LoadedAtMs) ReadGood()
    {
        if (!File.Exists(_good)) return (new RunRevision(), 0);
        try
        {
            var (rollout, revision, file, text, loadedAtMs) = JsonText.Read<StoredRevision>(File.ReadAllBytes(_good));
            return (new RunRevision { Rollout = rollout, Revision = revision, File = file, Text = text }, loadedAtMs);
        }
        catch (Exception damaged) when (damaged is JsonException or ArgumentNullException)
        {
            throw new IOException($"{_good} is damaged", damaged);
        }
    }

    public Task StoreGoodAsync(RunRevision good, long loadedAtMs) => WholeFile.ReplaceAsync(
        _good, JsonText.Write(new StoredRevision(good.Rollout, good.Revision, good.File, good.Text, loadedAtMs)),
        Private);

    public RevisionConsent ReadConsent() =>
        RevisionConsent.Decode(File.Exists(_consent) ? File.ReadAllLines(_consent) : []);

    public Task StoreConsentAsync(RevisionConsent consent) =>
        WholeFile.ReplaceAsync(_consent, consent.Encode(), Private);

    /// <returns>The rollout whose trial never ended; null if there is none.</returns>
    public long? ReadTrial() => File.Exists(_trial)
        && long.TryParse(File.ReadAllText(_trial), CultureInfo.InvariantCulture, out var rollout) ? rollout : null;

    public Task BeginTrialAsync(long rollout) =>
        WholeFile.ReplaceAsync(_trial, rollout.ToString(CultureInfo.InvariantCulture), Private);

    public void EndTrial() => File.Delete(_trial);

    public Task MarkUntestedAsync() => WholeFile.ReplaceAsync(_untested, "", Private);

    public void MarkTested() => File.Delete(_untested);

    public IEnumerable<(string Destination, string Tenant)> ReadLeftovers()
    {
        foreach (var line in File.Exists(_leftovers) ? File.ReadAllLines(_leftovers) : [])
        {
            if (line.Split(' ') is [var destination, var tenant])
                yield return (Uri.UnescapeDataString(destination), Uri.UnescapeDataString(tenant));
        }
    }

    public async Task StoreLeftoversAsync(List<(string Destination, string Tenant)> routes)
    {
        var text = string.Concat(routes.ConvertAll(route =>
            $"{Uri.EscapeDataString(route.Destination)} {Uri.EscapeDataString(route.Tenant)}\n"));
        if (routes.Count > 0) await WholeFile.ReplaceAsync(_leftovers, text, Private);
        else File.Delete(_leftovers);
    }
}
