using Xunit.Abstractions;

[assembly: TestCollectionOrderer("Weir.Cluster.Tests.Support.SoakFirst", "Weir.Cluster.Tests")]

namespace Weir.Cluster.Tests.Support;

/// <summary>The long soak takes half an hour, so it starts first and the other fleets run beside it.</summary>
public sealed class SoakFirst : ITestCollectionOrderer
{
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderByDescending(one => one.DisplayName.EndsWith(".SoakTests", StringComparison.Ordinal))
            .ThenBy(one => one.UniqueID);
}
