using System.CommandLine;
using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem.Terminal;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary><c>weir positions</c>: prints a stopped node's read positions in Promtail's format, so that Promtail can
/// resume there.</summary>
internal static class PositionsCommand
{
    public static Command Create()
    {
        var storage = new Option<string>("--storage.path")
        {
            Description = "The node's storage folder.", DefaultValueFactory = _ => "data-weir/",
        };
        var command = new Command(
            "positions", "Export a stopped node's read positions in Promtail's format.") { storage };
        command.SetAction(parsed =>
        {
            try
            {
                var folder = Path.Combine(parsed.GetValue(storage)!, "spool");
                using var spool = StoppedSpool.Open(folder);
                parsed.InvocationConfiguration.Output.Write(
                    PositionsText.OfPromtail(spool.ReadPositions(), jobs: JournalJobs.Read(folder)));
                return ExitCodes.Done;
            }
            catch (Exception unusable) when (unusable is IOException or UnauthorizedAccessException)
            {
                parsed.InvocationConfiguration.Error.WriteLine($"weir: {unusable.Message}");
                return ExitCodes.Failed;
            }
        });
        return command;
    }
}
