using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Application.Switching.Finishing;

/// <summary>Applies changes to this host, and records how to undo each of them.</summary>
internal sealed class HostChanges
{
    public const UnixFileMode Public = WholeFile.Private | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly Stack<Func<Task>> _undo = [];

    /// <exception cref="IOException">The program has failed.</exception>
    public static async Task<string> RunAsync(string program, params string[] arguments)
    {
        var (isDone, text) = await Systemctl.ExecuteAsync(program, arguments);
        return isDone ? text : throw new IOException($"{program} failed: {text}");
    }

    /// <summary>Registers an undo step. Call it before the change, so that a change that fails halfway is undone
    /// too.</summary>
    public void AddUndo(Func<Task> undo) => _undo.Push(undo);

    /// <summary>Creates or replaces a file.</summary>
    public void Write(string path, string text, UnixFileMode mode)
    {
        var before = File.Exists(path) ? File.ReadAllText(path) : null;
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        AddUndo(() => before is null ? Task.Run(() => File.Delete(path)) : WholeFile.ReplaceAsync(path, before, mode));
        WholeFile.Replace(path, text, mode);
    }

    /// <summary>Undoes the latest change first. A step that fails does not keep the others from running.</summary>
    /// <returns>The errors.</returns>
    public async Task<List<string>> UndoAsync()
    {
        List<string> errors = [];
        while (_undo.TryPop(out var undo))
        {
            try
            {
                await undo();
            }
            catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
            {
                errors.Add(failed.Message);
            }
        }

        return errors;
    }
}
