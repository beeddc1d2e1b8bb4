using System.Text.Json;
using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Tests.Deliver.Store;

/// <summary>Streams whose lines have their pod as metadata, as with k8s-monitoring.</summary>
public sealed class PodSummaryTests : StoreTrial
{
    [Theory]
    [InlineData("service=pg", "db/pg 200")]
    [InlineData("service=db/pg-read", "db/pg-read 100")]
    [InlineData("service!=pg", "db/pg-read 100")]
    [InlineData("service=postgresql", "db/pg 200, db/pg-read 100")]
    [InlineData("service=shop/pg", "")]
    public void Blocks_find_and_count_the_lines_of_a_workload_as_the_head_does(string filter, string expected)
    {
        string[] pods = ["pg-0", "pg-read-0", "pg-1"];
        var stream = new { @namespace = "db", container = "main", service_name = "postgresql" };
        foreach (var numbers in Enumerable.Range(0, 300).Chunk(30))
        {
            var values = numbers.Select(i =>
                new object[] { $"{StoreModel.Start + i}", $"checkpoint {i,80}", new { pod = pods[i % 3] } });
            var json = JsonSerializer.SerializeToUtf8Bytes(new { streams = new[] { new { stream, values } } });
            Store.Add(StoreRoutes.DefaultTenant, new PushDecoder(Model.Labels).DecodeJson(json));
        }

        Store.Maintenance.Run();
        var query = new LineQuery(LogFilter.ParseSearch(filter), 0, long.MaxValue);
        var search = new StoreSearch(Store, Model.Labels);
        var counts = new LineCounts(0, long.MaxValue, 1);
        var found = new NearestLines(1000, false);

        search.Count(query, counts, CancellationToken.None);
        search.Find(query, found, CancellationToken.None);

        var rows = counts.Services.GroupBy(
            count => count.Service.Path, (name, same) => $"{name} {same.Sum(count => count.Lines)}");
        Assert.NotEmpty(Blocks);
        Assert.Equal(expected, string.Join(", ", rows.Order(StringComparer.Ordinal)));
        Assert.Equal(counts.Services.Sum(count => count.Lines), found.Lines.Count());
    }
}
