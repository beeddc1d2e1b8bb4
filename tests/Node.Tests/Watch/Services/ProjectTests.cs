using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Watch.Services;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Tests.Watch.Services;

public sealed class ProjectTests
{
    [Theory]
    [InlineData("db", "blog/db shop/db")]
    [InlineData("shop/db", "shop/db")]
    [InlineData("shop", "api shop/db")]
    [InlineData("blog", "blog blog/db")] // both the service and the project
    [InlineData("blog-db-1", "blog/db")]
    [InlineData("shop/api", "api")]
    [InlineData("blog/api", "")]
    public void A_name_selects_a_service_a_project_or_a_container(string wanted, string ids) =>
        Assert.Equal(ids, string.Join(' ', List(wanted).Select(row => row.Id)));

    [Theory]
    [InlineData(false, "nginx nginx.service")]
    [InlineData(true, "nginx")]
    public void A_short_name_also_selects_a_unit_unless_a_container_has_it(bool isContainer, string names)
    {
        var lines = isContainer ? Create("shop", "nginx") : new ServicePart { Name = "nginx", IsRead = true };
        var unit = new InstancePart { Name = "nginx.service", Platform = PlatformKind.Systemd, Aliases = { "nginx" } };
        var report = new ServiceReport
        {
            Services = { lines, new ServicePart { Name = unit.Name, Containers = { unit } } },
        };

        var rows = ServiceRows.Merge([new("web-1", report)], [], showsDetails: true, "nginx");

        Assert.Equal(names, string.Join(' ', rows.Select(row => row.Name).Order(StringComparer.Ordinal)));
    }

    [Theory]
    [InlineData("api", "service=api")]
    [InlineData("shop/db", "service=db project=shop")]
    [InlineData("blog/db", "service=db container=blog-db-1")]
    public void A_filter_leaves_out_the_namesakes(string wanted, string filter) =>
        Assert.Equal(filter, string.Join(' ', Assert.Single(List(wanted)).Filter!));

    /// <param name="projects">Those of the lines, and of the containers <c>shop-db-1</c> and <c>shop-api-1</c>.</param>
    [Theory]
    [InlineData("db", "", "/blog-db-1", "blog shop shop")]
    [InlineData("db", "", "blog-db-2", "blog shop shop")]
    [InlineData("db", "blog", "", "blog shop shop")]
    [InlineData("db", "", "", " shop shop")]
    [InlineData("api", "", "", "shop shop shop")]
    [InlineData("api", "acme", "", "acme shop acme")]
    [InlineData("api", "gone", "gone-api-1", "gone shop shop")]
    public void Lines_join_their_container_or_the_only_row_of_their_name(
        string service, string project, string container, string projects)
    {
        var origin = new ServiceOrigin(service, project, "project", container);
        List<InstancePart> all = [Contain("shop", "db"), Contain("shop", "api"), Contain("blog", "db")];
        var index = new ServiceIndex([origin]);

        index.AddContainers(all);

        Assert.Equal(projects, $"{index.GetProject(origin)} {index.GetProject(all[0])} {index.GetProject(all[1])}");
    }

    [Theory]
    [InlineData(false, "api")]
    [InlineData(true, "shop-api-1")]
    public void A_check_prefers_a_container_to_lines_of_the_same_name(bool isCheck, string name)
    {
        var renamed = new ServicePart(Create("shop", "api")) { Name = "shop-api-1" };
        var report = new ServiceReport { Services = { renamed, new ServicePart { Name = "api" } } };

        var rows = ServiceRows.Merge([new("web-1", report)], [], showsDetails: true, "api", isCheck);

        Assert.Equal(name, Assert.Single(rows).Name);
    }

    [Theory]
    [InlineData("blog", "blog blog/db")]
    [InlineData("blog/blog", "blog")]
    [InlineData("api", "api")]
    public void A_check_covers_both_the_service_and_the_project_of_a_name(string wanted, string ids) =>
        Assert.Equal(ids, string.Join(' ', List(wanted, isCheck: true).Select(row => row.Id)));

    [Fact]
    public void A_failed_run_shows_in_the_row_and_the_details_and_is_no_trouble()
    {
        var report = new ServiceReport { Services = { Create("shop", "db"), Create("x", "db") } };
        var run = new ServiceEvent
        {
            Kind = ServiceEventKind.FailedRun, Project = "shop", Service = "db", At = 1, ExitCode = "23",
            IsLastRun = true,
        };

        EventRows.AddTo(report.Services, [run]);
        var list = new ServiceList(ServiceRows.Merge([new("web-1", report)], [], showsDetails: true), 0, [], []);

        Assert.Equal([("23", ""), (null, "")], list.Services.Select(row => (row.FailedRun?.ExitCode, row.Trouble)));
        Assert.Matches(@"\b23\b", Print(100, printer => printer.PrintList(list)));
        Assert.Matches(@"\b23\b", Print(null, printer => printer.Print(list, "db")));
        Assert.DoesNotMatch(@"\b23\b", Print(null, printer => printer.PrintList(list)));
    }

    [Fact]
    public void Another_node_and_a_central_store_join_the_row_of_a_project()
    {
        var stored = new ServicePart { Name = "api", IsCentral = true, Errors = { 3 } };

        var row = Assert.Single(ServiceRows.Merge(
            [
                new("new", new() { Services = { Create("shop", "api") } }),
                new("other", new() { Services = { Create("shop", "api") } }),
                new("writer", new() { Services = { stored } }),
            ], [], showsDetails: false));

        Assert.Equal(("shop", 2, 3), (row.Project, row.HostCount, row.Errors));
    }

    [Fact]
    public void Only_a_terminal_folds_unnamed_runs_and_gets_a_column_of_projects()
    {
        var list = new ServiceList(List(""), 0, [], []);

        var terminal = Print(100, printer => printer.PrintList(list));
        var piped = Print(null, printer => printer.PrintList(list));

        Assert.Matches(@"(?s)^project .*\nshop +api .*\nshop +db .*\nblog .*nightly_backup", terminal);
        Assert.DoesNotMatch("zen_wu|-run-", terminal);
        Assert.Matches(@"(?s)^service +state .* trouble\n.*shop/db .*zen_wu", piped);
        Assert.Single(Print(null, printer => printer.PrintNames(list.Services)).Split('\n'), "db");
    }

    [Fact]
    public void A_container_without_collected_lines_points_to_the_engine()
    {
        var text = Print(null, printer => printer.Print(new(List("nightly_backup"), 0, [], []), "nightly_backup"));

        Assert.Contains("`docker logs --tail 50 nightly_backup`", text, StringComparison.Ordinal);
        Assert.DoesNotContain("weir logs", text, StringComparison.Ordinal);
    }

    private static string Print(int? width, Action<ServicePrinter> print)
    {
        using var output = new StringWriter();
        print(new ServicePrinter(new Screen(output, width, HasColour: false)));
        return $"{output}";
    }

    private static List<ServiceRow> List(string wanted, bool isCheck = false)
    {
        string[] runs = ["zen_wu", "shop-api-run-0123456789ab", "nightly_backup"];
        List<ServicePart> parts =
        [
            Create("shop", "api"), Create("shop", "db"), Create("blog", "db"), Create("blog", "blog"),
            .. runs.Select(name =>
                new ServicePart { Name = name, Containers = { new InstancePart { Name = name, State = "exited" } } }),
        ];
        var report = new ServiceReport();
        report.Services.Add(ServiceSelection.SelectCandidates(wanted, parts));
        return ServiceRows.Merge([new("web-1", report)], [], showsDetails: wanted.Length > 0, wanted, isCheck);
    }

    private static ServicePart Create(string project, string name) => new()
    {
        Project = project, Name = name, IsRead = true, ProjectLabel = project == "shop" ? "project" : "",
        Containers = { Contain(project, name) }, ContainerLabels = { $"{project}-{name}-1" },
    };

    private static InstancePart Contain(string project, string name) =>
        new() { Name = $"{project}-{name}-1", Owner = name, Project = project, State = "running" };
}
