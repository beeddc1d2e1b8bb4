namespace Weir.Node.Collect.Sources.Files.Tailing;

/// <summary>Watches a deleted file after reading has moved to its copy. If an editor made that copy, the application
/// still writes to the deleted original. The original's new lines are then read like those of a rotated file.</summary>
internal sealed class CopiedOriginal(TailedPath path, Generations files) : IDisposable
{
    // The deleted original. It has no stored position yet, so a restart will not report it as lost.
    private Generation? _rest;

    /// <summary>Takes ownership of the file, unless it throws.</summary>
    /// <param name="copiedBytes">The number of leading bytes that are read from the copy instead.</param>
    public void Watch(OpenedFile file, long copiedBytes)
    {
        Review();
        Close();
        var rest = files.Create(file);
        try
        {
            rest.Cursor.Seek(copiedBytes);
        }
        catch (IOException)
        {
            rest.Inlet.Dispose();
            throw;
        }

        rest.BeginReading();
        _rest = rest;
    }

    public void Review()
    {
        var rest = _rest;
        if (rest is null) return;
        if (rest.File.Size > rest.Cursor.Offset)
        {
            _rest = null;
            files.AddReplaced(rest);
        }
        else if (path.IsOver(path.Setting.Timings.UnlinkedQuiet, rest.OpenedAt)) Close();
    }

    public void Dispose()
    {
        _rest?.Dispose();
        _rest = null;
    }

    private void Close()
    {
        if (_rest is not null) path.Setting.Closed.Add(path, _rest, _rest.Read);
        Dispose();
    }
}
