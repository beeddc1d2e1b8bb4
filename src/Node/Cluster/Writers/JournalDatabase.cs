using Npgsql;
using Weir.Node.Cluster.Enrolment;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Cluster.Writers;

/// <summary>Where a writer journals the decisions of its cluster.</summary>
/// <param name="Provider">As Akka.Persistence.Sql names it.</param>
/// <param name="Id">Of this writer's events in it.</param>
/// <param name="Location">The path or the server, without credentials.</param>
internal sealed record JournalDatabase(string Provider, Secret Connection, string Id, Fact Location)
{
    /// <param name="postgres">A URL or a connection string; null: a file beside the membership.</param>
    /// <exception cref="EnrolmentException">It is neither.</exception>
    public static JournalDatabase Of(Secret? postgres, Membership member)
    {
        if (postgres is null)
        {
            var path = Path.GetFullPath(Path.Combine(member.Folder, "decisions.db"));
            var file = new Microsoft.Data.Sqlite.SqliteConnectionStringBuilder { DataSource = path };
            return new("SQLite.MS", new Secret(file.ToString()), "decisions", new Fact("path", path));
        }

        var server = Parse(postgres.Reveal());
        // Writers and clusters may share a database. A writer that has lost its disk finds its events by its address.
        var cluster = Convert.ToHexStringLower(member.Stored.Authority.Span[..8]);
        return new(
            "PostgreSQL", new Secret(server.ConnectionString), $"decisions-{cluster}-{member.Stored.Journal}",
            new Fact("server", $"{server.Host}:{server.Port}"));
    }

    private static NpgsqlConnectionStringBuilder Parse(string text)
    {
        try
        {
            if (!text.Contains("://", StringComparison.Ordinal)) return new(text) { IncludeErrorDetail = false };
            if (new Uri(text) is not { Scheme: "postgres" or "postgresql" } url) throw new FormatException();
            var user = url.UserInfo.Split(':', 2).Select(Uri.UnescapeDataString).ToArray();
            var server = new NpgsqlConnectionStringBuilder
            {
                Host = url.IdnHost, Port = url.Port > 0 ? url.Port : NpgsqlConnection.DefaultPort,
                Database = Uri.UnescapeDataString(url.AbsolutePath.TrimStart('/')), Username = user[0],
                Password = user.ElementAtOrDefault(1),
            };
            foreach (var pair in url.Query.TrimStart('?').Split('&', StringSplitOptions.RemoveEmptyEntries))
            {
                var (name, value) = pair.Split('=', 2) is [var key, var given]
                    ? (key, Uri.UnescapeDataString(given)) : throw new FormatException();
                // The two that libpq spells in its own way.
                server[name == "sslrootcert" ? "Root Certificate" : name] =
                    name == "sslmode" ? value.Replace("-", "", StringComparison.Ordinal) : value;
            }

            return server;
        }
        catch (Exception malformed) when (malformed is ArgumentException or FormatException or KeyNotFoundException)
        {
            // Not its message, which may repeat the password.
            throw new EnrolmentException(
                "--cluster.database is invalid: use the form postgres://user:password@host:5432/weir?sslmode=require");
        }
    }
}
