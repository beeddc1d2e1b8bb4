using System.Security.Cryptography;
using Weir.Node.Platform.Linux;
using Weir.Node.Platform.Logging;
using Weir.Node.Settings;
using Weir.Node.Sources;
using Weir.Node.Spool;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Migration.Takeover;

/// <summary>The Promtail or Alloy in whose place this node runs. Either may follow the other, again and again: each
/// goes on where the other stopped.</summary>
/// <remarks>
/// The node writes their positions files when it stops. When one has changed until the next start, the other program
/// has run meanwhile: it is further than the node, whose own positions of these sources are forgotten. Sources without
/// a position of their own begin at those of the file.
/// </remarks>
/// <param name="positions">Promtail's positions file; null where the configuration is not Promtail's.</param>
internal sealed class Predecessor(NodeSettings settings, string? positions, ProcessLog log)
{
    private const string Part = "node";

    /// <summary>In the spool's folder: what each file held when the node saw it last, as <c>sha256sum</c> writes
    /// it.</summary>
    private const string SeenFile = "positions.sha256";

    private const string Separator = "  ";
    private const UnixFileMode OwnersFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly string _seen = Path.Combine(settings.SpoolPath, SeenFile);

    public AlloyStorage Alloy { get; } = new(settings.AlloyPath);

    /// <summary>Call it before the spool is opened.</summary>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public async Task FollowAsync()
    {
        if (settings.Dialect == Dialect.Weir) return;
        var seen = File.Exists(_seen)
            ? (await File.ReadAllLinesAsync(_seen)).Select(line => line.Split(Separator, 2))
                .Where(parts => parts.Length == 2).ToDictionary(parts => parts[1], parts => parts[0])
            : [];
        if (StoppedSpool.Exists(settings.SpoolPath))
        {
            using var spool = StoppedSpool.Open(settings.SpoolPath);
            foreach (var (component, file) in Files())
                if (seen.TryGetValue(file, out var digest) && digest != DigestOf(file)) Forget(spool, component, file);
        }

        Directory.CreateDirectory(settings.SpoolPath);
        await RememberAsync();
    }

    /// <summary>Call it when the spool is closed.</summary>
    /// <exception cref="IOException">A file cannot be read or written.</exception>
    public async Task PrecedeAsync()
    {
        if (settings.Dialect == Dialect.Weir) return;
        long waiting;
        using (var spool = StoppedSpool.Open(settings.SpoolPath))
        {
            waiting = spool.Waiting;
            var read = spool.ReadPositions();
            if (settings.Dialect == Dialect.Promtail && positions is not null)
                await WriteAsync(positions, PositionsText.OfPromtail(read, LegacyPositions.Read(positions)));
            else
            {
                foreach (var component in read.GroupBy(position => position.Source.Component)
                    .Where(component => ForeignPosition.Newest(component).Count > 0))
                    await WriteAsync(Alloy.FileOf(component.Key), PositionsText.OfAlloy(
                        component, Alloy.LabelsOf(component.Key)));
            }
        }

        await RememberAsync();
        if (waiting > 0)
        {
            log.Write(LogSeverity.Warn, Part, "lines wait for delivery in the spool: "
                + $"{settings.Dialect} would not send them, Weir does so when it runs again",
                new("lines", waiting), new("spool", settings.SpoolPath));
        }
    }

    /// <returns>The components that a file is of, "" for all; and the file, there or not.</returns>
    private IEnumerable<(string Component, string File)> Files() =>
        settings.Dialect == Dialect.Promtail ? positions is null ? [] : [("", Path.GetFullPath(positions))]
        : !Directory.Exists(settings.AlloyPath) ? []
        : from folder in Directory.EnumerateDirectories(Path.GetFullPath(settings.AlloyPath))
          let component = Path.GetFileName(folder)
          where Alloy.TryFind(component, out _)
          select (component, Path.GetFullPath(Alloy.FileOf(component)));

    private void Forget(StoppedSpool spool, string component, string file)
    {
        var known = LegacyPositions.Read(file);
        var older = spool.ReadPositions().Where(position =>
            (component.Length == 0 || position.Source.Component == component)
            && ForeignPosition.Of(position) is { } written
            && (known.Find(written.Name) is not null || known.FindCursor(written.Name) is not null
                || known.FindCursor(ForeignPosition.CursorPrefix + component) is not null)).ToList();
        spool.Forget(older.Select(position => position.Source));
        log.Write(LogSeverity.Info, Part, $"{settings.Dialect} has run since this node stopped: it goes on from there",
            new("file", file), new("sources", older.Count));
    }

    private Task RememberAsync() => WholeFile.ReplaceAsync(
        _seen, string.Concat(Files().Select(one => $"{DigestOf(one.File)}{Separator}{one.File}\n")), OwnersFile);

    private static Task WriteAsync(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(file))!);
        return WholeFile.ReplaceAsync(file, text, OwnersFile);
    }

    private static string DigestOf(string file) =>
        File.Exists(file) ? Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(file))) : "-";
}
