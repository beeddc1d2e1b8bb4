using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>A file in the spool's folder that proves a clean stop: the node has written the other program's positions.
/// It holds the number of undelivered entries.</summary>
/// <remarks>The folder is opened through the running process, so it is found whatever the service's mount namespace,
/// environment and current configuration are.</remarks>
internal sealed class StopReceipt(SafeFileHandle spool) : IDisposable
{
    private const string FileName = "stopped";

    public static Task WriteAsync(string spool, long backlog) => WholeFile.ReplaceAsync(
        Path.Combine(spool, FileName), backlog.ToString(CultureInfo.InvariantCulture),
        UnixFileMode.UserRead | UnixFileMode.UserWrite);

    public static void Delete(string spool) => File.Delete(Path.Combine(spool, FileName));

    /// <param name="process">The process's folder in <c>/proc</c>.</param>
    /// <returns>Null if the process has no spool open.</returns>
    public static StopReceipt? Find(string process)
    {
        var path = FindSpool(process);
        if (path is null) return null;
        var folder = LibC.Open($"{process}/root{path}", LibC.OpenReadOnly | LibC.OpenCloseOnExec, 0);
        return folder < 0 ? null : new StopReceipt(new SafeFileHandle(folder, ownsHandle: true));
    }

    /// <returns>The folder of the spool that the process has open, as the process sees it; null for none.</returns>
    public static string? FindSpool(string process)
    {
        try
        {
            var database = Directory.EnumerateFileSystemEntries(Path.Combine(process, "fd"))
                .Select(descriptor => new FileInfo(descriptor).LinkTarget).FirstOrDefault(
                    target => target?.EndsWith($"/{SpoolSchema.FileName}", StringComparison.Ordinal) == true);
            return Path.GetDirectoryName(database);
        }
        catch (IOException)
        {
            return null; // the process has ended
        }
    }

    /// <returns>The number of undelivered entries, or null while the node runs and after a crash.</returns>
    public long? ReadBacklog()
    {
        var file = $"/proc/self/fd/{spool.DangerousGetHandle()}/{FileName}";
        return File.Exists(file) && long.TryParse(File.ReadAllText(file), CultureInfo.InvariantCulture, out var backlog)
            ? backlog : null;
    }

    public void Dispose() => spool.Dispose();
}
