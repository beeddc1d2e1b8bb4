using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;

namespace Weir.Node.Tests.OperatingSystem.Http.Server;

public sealed class ApiOperationTests : IAdminRoutes
{
    void IAdminRoutes.Map(IEndpointRouteBuilder all) => all.MapGet("/api/v1/echo", EchoAsync).Describe(static () => new(
        "echo", "Echo", typeof(string), ApiParameter.Text("name", "") with { IsRequired = true },
        ApiParameter.Flag("all", ""), ApiParameter.Choice("by", "", "node", "hour"),
        ApiParameter.Integer("limit", "", 1, 9), ApiParameter.Integer("offset", "", 0) with { Requires = "limit" },
        ApiParameter.Text("id", "") with { IsRepeatable = true }));

    [Theory]
    [InlineData("name=a", "name=a")]
    [InlineData("name=a&all=1&by=Hour", "name=a all=true by=hour")]
    [InlineData("name=a&all=False&limit=9&offset=0", "name=a all=false limit=9 offset=0")]
    [InlineData("name=a&limit=&offset=&id=1&id=2", "name=a limit= offset= id=1,2")]
    public async Task A_route_gets_valid_values_in_one_spelling(string query, string seen)
    {
        await using var rig = await AdminRig.StartAsync(this);

        Assert.Equal((HttpStatusCode.OK, seen), await rig.GetAsync($"/api/v1/echo?{query}"));
    }

    [Theory]
    [InlineData("name=a&nmae=b", "unknown_parameter", "nmae", "name, all, by, limit, offset, id")]
    [InlineData("name=", "missing_parameter", "name", "name, all, by")]
    [InlineData("name=a&name=b", "invalid_parameter", "name", "once")]
    [InlineData("name=a&all=yes", "invalid_parameter", "all", "true or false")]
    [InlineData("name=a&by=node,hour", "invalid_parameter", "by", "node or hour")]
    [InlineData("name=a&by=1", "invalid_parameter", "by", "node or hour")]
    [InlineData("name=a&limit=0", "invalid_parameter", "limit", "1 to 9")]
    [InlineData("name=a&limit=10", "invalid_parameter", "limit", "1 to 9")]
    [InlineData("name=a&limit=1&offset=-1", "invalid_parameter", "offset", "0 or more")]
    [InlineData("name=a&offset=1", "invalid_parameter", "offset", "requires limit")]
    public async Task Other_requests_get_400_with_what_is_valid(string query, string code, string name, string valid)
    {
        await using var rig = await AdminRig.StartAsync(this);

        var (status, text) = await rig.GetAsync($"/api/v1/echo?{query}");
        var error = await ReadErrorAsync(rig, HttpMethod.Get, $"/api/v1/echo?{query}");

        Assert.Equal(HttpStatusCode.BadRequest, status);
        Assert.Contains(valid, text, StringComparison.Ordinal);
        Assert.Equal((400, code, name, text), (error.Status, error.Code, error.Parameter, error.Detail));
        Assert.Equal(6, error.ValidParameters!.Count);
    }

    [Theory]
    [InlineData("GET", "/api/v1/none", 404, "unknown_route")]
    [InlineData("POST", "/api/v1/echo", 405, "method_not_allowed")]
    public async Task An_unknown_route_has_a_code_only_on_request(string method, string path, int status, string code)
    {
        await using var rig = await AdminRig.StartAsync(this);

        using var plain = await rig.Client.SendAsync(new HttpRequestMessage(new HttpMethod(method), path));
        var error = await ReadErrorAsync(rig, new HttpMethod(method), path);

        Assert.Equal((status, ""), ((int)plain.StatusCode, await plain.Content.ReadAsStringAsync()));
        Assert.Equal((status, code), (error.Status, error.Code));
    }

    private static Task EchoAsync(HttpContext context) => AdminServer.TextAsync(
        context, StatusCodes.Status200OK, string.Join(' ', context.Request.Query.Select(it => $"{it.Key}={it.Value}")));

    private static async Task<ApiFault> ReadErrorAsync(AdminRig rig, HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Headers.Add("Accept", $"application/json, {ApiFault.MediaType}");
        using var response = await rig.Client.SendAsync(request);
        Assert.Equal(ApiFault.MediaType, response.Content.Headers.ContentType?.MediaType);
        return JsonText.Read<ApiFault>(await response.Content.ReadAsByteArrayAsync());
    }
}
