using Weir.Node.Collect.Docker;
using Weir.Node.Collect.Sources.Files;
using Weir.Node.Collect.Sources.Journal;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Application.Checking.Planning;

/// <summary>Checks that this process can open the inputs of a source. It reads no line.</summary>
internal static class SourceAccess
{
    private const string UnixScheme = "unix://";

    /// <param name="former">The running source's options; null for a new source.</param>
    /// <param name="newInputs">The inputs of the source that the node does not read yet.</param>
    /// <returns>The first obstacle, with its path; null if there is none.</returns>
    public static string? FindObstacle(object options, object? former, IEnumerable<string> newInputs) => options switch
    {
        FileSourceOptions => newInputs.Select(FindFileObstacle).FirstOrDefault(obstacle => obstacle is not null),
        JournalSourceOptions journal when journal.Path != (former as JournalSourceOptions)?.Path =>
            new HostInspection().FindJournalFault(journal.Path)?.Cause,
        DockerSourceOptions { Optional: true } docker when OptionalEngine.IsMissing(docker.Host) => null,
        DockerSourceOptions docker when docker.Host != (former as DockerSourceOptions)?.Host
            && docker.Host.StartsWith(UnixScheme, StringComparison.Ordinal) =>
            new HostInspection().FindSocketFault(docker.Host[UnixScheme.Length..])?.Cause,
        _ => null,
    };

    private static string? FindFileObstacle(string path)
    {
        if (FileFacts.TryRead(path, out var facts, out var error))
        {
            // Try to open regular files only, because opening a pipe or a device would have side effects.
            if (facts.Kind == FileKind.Regular) NativeFile.TryOpen(path, out error)?.Dispose();
            else error = facts.Kind == FileKind.Directory ? LibC.ErrorIsDirectory : 0;
        }

        return error == 0 ? null : $"{path}: {FileErrors.ToFault(error).Cause}";
    }
}
