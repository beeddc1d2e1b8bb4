using System.CommandLine;
using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Text;
using Weir.Node.Operate.Monitoring;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Operate.Status;

/// <summary><c>weir support</c> writes an archive with the diagnostics that a bug report needs, without
/// secrets.</summary>
internal static class SupportCommand
{
    // The files of the support bundle, and the API route for each. The node masks credentials in these responses.
    private static readonly (string File, string Path)[] Answers =
    [
        ("overview.json", NodeAnswers.OverviewPath), ("cluster.json", "/api/v1/cluster"),
        ("destinations.json", "/api/v1/destinations"), ("configuration.json", "/api/v1/configuration"),
        ("components.json", "/api/v1/components"), ("lanes.json", "/api/v1/lanes"),
        ("actors.json", "/api/v1/actors"), ("cardinality.json", "/api/v1/cardinality"),
        ("metrics.txt", ProbePaths.Metrics), ("log.txt", LogRoutes.Path),
    ];

    public static Command Create()
    {
        var options = new AdminClient.Options();
        var output = new Option<string?>("--output", "-o")
        {
            Description = "Output file. Default: weir-support-TIME.tar.gz in the current folder.",
        };
        var command = new Command(
            "support", "Create a support bundle for a bug report. It contains a node's configuration, state, metrics "
                + "and log, without secrets.")
        {
            output,
        };
        options.AddTo(command);
        command.SetAction((parsed, cancel) => options.AskAsync(parsed, async (client, token) =>
        {
            var now = TimeProvider.System.GetUtcNow();
            var path = parsed.GetValue(output)
                ?? $"weir-support-{now.ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture)}.tar.gz";
            // Collect before creating the file, so that an unreachable node leaves no file behind.
            var parts = await CollectAsync(client, token);
            await WriteAsync(path, parts, token);
            client.Output.WriteLine(
                $"{path} contains {string.Join(", ", parts.Select(part => part.File))}. Credentials are masked, but "
                + "host names, file names and labels are not.");
            return ExitCodes.Done;
        }, cancel));
        return command;
    }

    private static async Task<List<(string File, string Text)>> CollectAsync(
        AdminClient client, CancellationToken cancel)
    {
        await client.GetNamesAsync(cancel); // tests the connection with a route that every version has
        List<(string File, string Text)> parts = [("versions.txt", Versions())];
        foreach (var (file, path) in Answers)
        {
            try
            {
                parts.Add((file, await client.GetTextAsync(path, cancel)));
            }
            catch (AdminRefusalException refused)
            {
                // Store the error in place of the response, because an incomplete bundle is more useful than none.
                parts.Add((file, refused.Message));
            }
        }

        return parts;
    }

    private static async Task WriteAsync(
        string path, IReadOnlyList<(string File, string Text)> parts, CancellationToken cancel)
    {
        await using var file = new FileStream(path, new FileStreamOptions
        {
            Mode = FileMode.CreateNew, Access = FileAccess.Write,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        });
        await using var compressed = new GZipStream(file, CompressionLevel.Optimal);
        await using var archive = new TarWriter(compressed);
        foreach (var (name, text) in parts)
        {
            await archive.WriteEntryAsync(
                new PaxTarEntry(TarEntryType.RegularFile, $"weir-support/{name}")
                {
                    DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text)),
                }, cancel);
        }
    }

    private static string Versions() => $"""
        weir     {NodeVersion.Text}
        system   {RuntimeInformation.OSDescription}, {RuntimeInformation.OSArchitecture}
        runtime  {RuntimeInformation.FrameworkDescription}
        cores    {Environment.ProcessorCount}

        """;
}
