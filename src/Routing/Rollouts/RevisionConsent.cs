using System.Buffers.Text;
using System.Globalization;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Rollouts;

/// <summary>Why a host declined a file.</summary>
/// <param name="Rollout">The latest rollout in which the host declined the file.</param>
/// <param name="ConsentMs">The <see cref="RunRevision.ConsentMs"/> to use when the file is ordered again.</param>
internal sealed record RevisionRefusal(Fault Fault, long Rollout, long ConsentMs);

/// <summary>Remembers the configuration files that a managed host has run or declined, and decides which orders to run
/// a file need consent. If an order needs consent, the host first checks the file on samples of its own lines, and may
/// decline it until an operator confirms it with <c>--yes</c>.</summary>
/// <remarks>Files are identified by their text, because a rollback or another revision can contain the same file. Not
/// thread-safe.</remarks>
/// <seealso href="docs/formats/revisions.md"/>
internal sealed class RevisionConsent
{
    /// <summary>The most files that are remembered. This is more than twice the rollouts that writers keep, and a
    /// rollback can reach only those.</summary>
    public const int FilesMax = 128;

    private const string Header = "weir revision-consent 1";

    /// <summary>The refusal for each file's hash, oldest first. Null means that the host has run the file.</summary>
    private readonly OrderedDictionary<string, RevisionRefusal?> _files = [];

    /// <summary>Reads the stored lines, and skips any that are invalid. The host then treats those files as
    /// new.</summary>
    public static RevisionConsent Decode(string[] lines)
    {
        var consent = new RevisionConsent();
        if (lines is not [Header, ..]) return consent;
        foreach (var fields in lines.Select(line => line.Split(' ')))
        {
            if (fields is ["ran", var hash]) consent.Add(hash, null);
            else if (DecodeRefusal(fields) is { } refusal) consent.Add(fields[1], refusal);
        }

        return consent;
    }

    public string Encode() => $"{Header}\n" + string.Concat(_files.Select(file => file.Value is not { } refusal
        ? $"ran {file.Key}\n"
        : string.Create(CultureInfo.InvariantCulture, $"declined {file.Key} {refusal.Rollout} {refusal.ConsentMs} ")
            + $"{FaultMessages.Write(refusal.Fault).ToByteString().ToBase64()}\n"));

    /// <returns>Null unless the host has declined the order's file, and has not run it since.</returns>
    public RevisionRefusal? FindRefusal(RunRevision order) => _files.GetValueOrDefault(Revision.Hash(order.Text));

    /// <summary>Whether the order comes from a <c>weir config apply</c> that began after the host declined the file. A
    /// rollback does not count.</summary>
    public static bool IsNewApply(RunRevision order, RevisionRefusal refusal) =>
        order.Rollout > refusal.Rollout && !order.IsRollback;

    /// <param name="running">The last rollout whose trial the host has passed.</param>
    /// <returns>How long the host may sample its own lines to decide whether to decline the order's file, in
    /// milliseconds. 0 if the host must not decline the file, for example because an operator has confirmed
    /// it.</returns>
    public long GetConsentMs(RunRevision order, long running)
    {
        if (!_files.TryGetValue(Revision.Hash(order.Text), out var refusal))
            return Math.Max(order.ConsentMs, order.RollbackConsentMs);
        if (refusal is not null) return IsNewApply(order, refusal) ? order.ConsentMs : refusal.ConsentMs;
        return order.Rollout > running && !order.IsRollback ? order.ConsentMs : 0;
    }

    public void NoteRun(RunRevision order) => Add(Revision.Hash(order.Text), null);

    /// <summary>Records that the host declined the order's file. This replaces the record of an earlier run, because
    /// the host's lines may have changed since then.</summary>
    public void NoteDeclined(RunRevision order, Fault fault)
    {
        var hash = Revision.Hash(order.Text);
        var rollout = Math.Max(order.Rollout, _files.GetValueOrDefault(hash)?.Rollout ?? 0);
        Add(hash, new RevisionRefusal(fault, rollout, order.ConsentMs));
    }

    private static RevisionRefusal? DecodeRefusal(string[] fields)
    {
        if (fields is not ["declined", _, var rolloutText, var consentText, var encoded] || !Base64.IsValid(encoded)
            || !long.TryParse(rolloutText, CultureInfo.InvariantCulture, out var rollout)
            || !int.TryParse(consentText, CultureInfo.InvariantCulture, out var consentMs) || consentMs <= 0)
            return null;
        try
        {
            var fault = FaultMessages.Read(FaultState.Parser.ParseFrom(ByteString.FromBase64(encoded)));
            return new RevisionRefusal(fault, rollout, consentMs);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private void Add(string hash, RevisionRefusal? refusal)
    {
        _files.Remove(hash);
        _files.Add(hash, refusal);
        if (_files.Count > FilesMax) _files.RemoveAt(0);
    }
}
