using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Time;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Store;

/// <summary>A test of one store with small blocks, which it can kill, reopen and change with SQL.</summary>
public abstract class StoreTrial : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("weir-blocks-");
    private LogStore? _store;

    protected StoreTrial() => Folder = _root.FullName;

    private protected string Folder { get; set; }

    private protected string StorePath => Path.Combine(Folder, "store.db");

    private protected StoreModel Model { get; set; } = new(1);

    private protected StoreLimits Limits { get; set; } = new(1 << 30) { BlockBytes = 8 << 10 };

    private protected ManualTime Clock { get; } = new(UnixNanoseconds.ToTime(StoreModel.Start).AddDays(1));

    private protected LogStore Store => _store ??= new LogStore(StorePath, Model.Labels, Limits, Clock);

    private protected IEnumerable<string> Notes => Store.ListNotes(Store.Time.GetUtcNow()).Select(note => note.Code);

    private protected List<StoreBlock> Blocks => [.. Store.Catalog.List().OfType<StoreBlock>()];

    public void Dispose()
    {
        Close();
        _root.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }

    private protected void Push(int count) => Model.Push(count, (tenant, push) => Store.Add(tenant, push));

    private protected void Close()
    {
        _store?.Dispose();
        _store = null;
    }

    /// <summary>Continues with the files as they are now, without closing them first.</summary>
    private protected void Kill()
    {
        var copy = _root.CreateSubdirectory(Path.GetRandomFileName()).FullName;
        var files = Directory.GetFiles(Folder);
        foreach (var file in files) File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        Close();
        Array.ForEach(files, File.Delete);
        Folder = copy;
    }

    private protected long Execute(string sql)
    {
        using var database = SqliteDatabase.Open(StorePath);
        return database.Number(sql);
    }
}
