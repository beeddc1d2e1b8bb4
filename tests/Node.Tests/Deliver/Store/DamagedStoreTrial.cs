using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Search;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.Deliver.Store;

/// <summary>A test that damages the pages of a store, and asks whether its answers are complete.</summary>
public abstract class DamagedStoreTrial : StoreTrial
{
    private protected const int PageBytes = 4096;

    private protected string DamagedPath => StorePath + "-damaged";

    private protected Fault Note => Assert.Single(Store.ListNotes(Clock.GetUtcNow()));

    private protected bool IsPartial(long from)
    {
        var query = new LineQuery(LogFilter.All, from, long.MaxValue);
        try
        {
            new StoreSearch(Store, Model.Labels).Count(query, new LineCounts(0, long.MaxValue, 1), default);
            return false;
        }
        catch (StoreDamageException)
        {
            return true;
        }
    }

    private protected void Fill()
    {
        Push(100);
        Store.Maintenance.Run();
    }

    private protected void ZeroRoot(string tree)
    {
        Close();
        ZeroPage(Execute($"SELECT rootpage FROM sqlite_schema WHERE name = '{tree}'"));
    }

    /// <param name="page">From 1.</param>
    private protected void ZeroPage(long page)
    {
        using var file = File.OpenHandle(StorePath, access: FileAccess.Write);
        RandomAccess.Write(file, new byte[PageBytes], (page - 1) * PageBytes);
    }
}
