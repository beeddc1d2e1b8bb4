using System.Globalization;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Sqlite;

namespace Weir.Node.Deliver.Spool;

/// <summary>The bodies of dead letters that have a file of their own. Deleting such a file returns its disk space,
/// whereas the database never shrinks.</summary>
/// <remarks>A file is durable before its row is committed, and is deleted after its row. One thread at a time writes
/// and deletes. Any thread reads.</remarks>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class LetterFiles(string spoolDirectory)
{
    private const UnixFileMode OwnersFolder = WholeFile.Private | UnixFileMode.UserExecute;

    private readonly string _directory = Path.Combine(spoolDirectory, "letters");
    private long _last;

    /// <summary>Deletes the files that no row refers to, which a crash can leave behind.</summary>
    public void Open(SqliteDatabase database)
    {
        var used = new HashSet<long>();
        using (var rows = database.Query("SELECT file FROM dead_letters WHERE file > 0"))
            while (rows.Step()) used.Add(rows.Long(0));
        _last = used.DefaultIfEmpty().Max();
        if (!Directory.Exists(_directory)) return;

        foreach (var path in Directory.EnumerateFiles(_directory))
        {
            if (!long.TryParse(Path.GetFileName(path), CultureInfo.InvariantCulture, out var number)) continue;
            if (!used.Contains(number)) Delete([number]);
        }
    }

    /// <summary>Keeps the files with a damaged index, which has their rows.</summary>
    public void SetAside(string suffix)
    {
        if (Directory.Exists(_directory)) Directory.Move(_directory, _directory + suffix);
    }

    /// <returns>The number of the new file; 0 if the disk is full.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public long TryWrite(ReadOnlySpan<byte> body)
    {
        var number = ++_last;
        try
        {
            if (!Directory.Exists(_directory))
            {
                Directory.CreateDirectory(_directory, OwnersFolder);
                FolderSync.Sync(spoolDirectory);
            }

            using var file = File.OpenHandle(GetPath(number), FileMode.Create, FileAccess.Write);
            File.SetUnixFileMode(file, WholeFile.Private);
            RandomAccess.Write(file, body, 0);
            RandomAccess.FlushToDisk(file);
            return number;
        }
        catch (IOException fault) when (LinuxFile.IsFull(fault))
        {
            Delete([number]);
            return 0;
        }
    }

    /// <summary>Makes the names of new files durable.</summary>
    public void Sync() => FolderSync.Sync(_directory);

    /// <returns>Empty if the file is missing, as when its letter has just been removed.</returns>
    public byte[] Read(long number)
    {
        try
        {
            return File.ReadAllBytes(GetPath(number));
        }
        catch (IOException gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
        {
            return [];
        }
    }

    public void Delete(IEnumerable<long> numbers)
    {
        foreach (var number in numbers)
        {
            try
            {
                File.Delete(GetPath(number));
            }
            catch (IOException)
            {
                // The next start deletes it.
            }
        }
    }

    private string GetPath(long number) => Path.Combine(_directory, number.ToString(CultureInfo.InvariantCulture));
}
