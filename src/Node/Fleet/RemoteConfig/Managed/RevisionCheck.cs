using System.Text;
using Weir.Node.Operate.Configuration;
using Weir.Protocol.Otlp;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Rollouts;

namespace Weir.Node.Fleet.RemoteConfig.Managed;

/// <summary>Validates a candidate revision before any host gets it.</summary>
internal static class RevisionCheck
{
    private const int NameLengthMax = 255;

    /// <summary>The components whose data the writers push.</summary>
    private static readonly string[] Destinations =
        ["loki.write", "prometheus.remote_write", "otelcol.exporter.otlp", "otelcol.exporter.otlphttp"];

    /// <summary>Validates a revision. It reads no local file or environment variable, because those of the hosts are
    /// unknown here.</summary>
    /// <param name="isDefined">Whether a writer has a destination; null skips that check.</param>
    /// <returns>Rendered errors, each with its place; empty if the revision is valid.</returns>
    public static List<string> FindErrors(Revision revision, Func<string, bool>? isDefined = null)
    {
        if (FindSizeError(revision) is { } oversized) return [oversized];
        var (reader, errors) = (new ForeignConfigurationReader(), new List<string>());
        foreach (var (name, text) in revision.Files)
        {
            if (FindFileError(name, text) is { } invalid)
            {
                errors.Add($"{name}: {invalid}");
                continue;
            }

            var (blocks, found) = reader.Read(new SourceFile(name, text));
            errors.AddRange(found);
            errors.AddRange(blocks.Where(block => Destinations.Contains(block.Name) && !IsDefined(block.Id))
                .Select(block => $"{block.Place}: no writer has the destination {block.Id}; add it to the writers' "
                    + "configuration first, or use a label that they have"));
        }

        return errors;

        // An OTLP exporter has a destination for each signal.
        bool IsDefined(string id) => isDefined is null || isDefined(id)
            || Enum.GetValues<OtlpSignal>().Any(signal => isDefined(OtlpSignals.DestinationOf(id, signal)));
    }

    /// <summary>Reports the files that live hosts need, but that are missing or lack a required signature.</summary>
    public static IEnumerable<string> FindHostErrors(Revision revision, IEnumerable<Member> members)
    {
        var hosts = members.Where(host => host is { IsLive: true, State.Managed: not null });
        foreach (var same in hosts.GroupBy(revision.FindFile, host => host.State))
        {
            if (same.Key is null && same.FirstOrDefault(host => host.Managed.File.Length > 0) is { } orphan)
            {
                yield return $"no file matches the host {orphan.Name}, which runs {orphan.Managed.File}; add a file "
                    + "for it, or default.alloy";
            }
            else if (same.Key is { } file && !SignedText.IsSigned(revision.Files[file])
                && same.FirstOrDefault(host => host.Managed.RequiresSignature) is { } strict)
            {
                yield return $"{file}: the file is not signed, and the host {strict.Name} requires a signature; "
                    + "sign it with `weir sign-config --key-file=KEY FILE`";
            }
        }
    }

    public static string? FindSizeError(Revision revision) =>
        revision.Files.Count == 0 ? "the folder has no *.alloy file; create default.alloy, which applies to all hosts"
        : revision.Files.Count > Revision.FilesMax
            || revision.Files.Sum(file => (long)Encoding.UTF8.GetByteCount(file.Key + file.Value)) > Revision.BytesMax
            ? $"the folder exceeds the limit of {Revision.FilesMax} files or {Revision.BytesMax >> 10} KiB; "
                + "share files between hosts with attributes, as in role=web.alloy"
        : null;

    private static string? FindFileError(string name, string text) =>
        !name.EndsWith(FileSelection.Extension, StringComparison.Ordinal) || name.Length > NameLengthMax
            || name.Any(character => character == '/' || char.IsControl(character))
            ? "invalid file name; use HOST.alloy, KEY=VALUE.alloy or default.alloy"
        : string.IsNullOrWhiteSpace(text) ? "the file is empty; if its hosts should collect nothing, add a comment"
        : null;
}
