using System.Data.Common;
using System.Globalization;
using Microsoft.Data.Sqlite;
using Npgsql;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Where a writer journals the decisions of its cluster.</summary>
/// <param name="Provider">The provider name for Akka.Persistence.Sql.</param>
/// <param name="Id">The persistence id of this writer's events.</param>
/// <param name="Location">The path or the server, without credentials.</param>
internal sealed record JournalDatabase(string Provider, Secret Connection, string Id, Fact Location)
{
    /// <summary>The settings of Akka's journal and snapshot-store plugins that differ from their defaults. The defaults
    /// are in parentheses.</summary>
    public const string PluginTuning = """
        # (30s) With the next one: a slow database gets as long as JournalHealth gives a recovery.
        recovery-event-timeout = 60s
        # (10s for events, 20s for snapshots)
        circuit-breaker.call-timeout = 60s
        # (30s, 60s) An open breaker prolongs an outage. It has one caller, whose restarts already back off.
        circuit-breaker.reset-timeout = 1s
        # (1s) Fewer attempts while the database is down at a start.
        initialization-retry-delay = 3s
        """;

    private const string Sqlite = "SQLite.MS";
    private const int SqliteBusy = 5;
    private const int AnswerWithinSeconds = 60;

    /// <param name="postgres">A PostgreSQL URL or connection string. If null, an SQLite file beside the membership is
    /// used.</param>
    /// <exception cref="EnrolmentException">The value is neither a valid URL nor a connection string.</exception>
    public static JournalDatabase Of(Secret? postgres, Membership member)
    {
        if (postgres is null)
        {
            var path = Path.GetFullPath(Path.Combine(member.Folder, "decisions.db"));
            var file = new SqliteConnectionStringBuilder { DataSource = path };
            return new(Sqlite, new Secret(file.ToString()), "decisions", new Fact("path", path));
        }

        var server = Parse(postgres.Reveal());
        // The persistence id names the cluster and the writer, because several of each may share a database. The
        // writer's part is the address that it first advertised, so that a writer that has lost its disk still finds
        // its events.
        var cluster = Convert.ToHexStringLower(member.Stored.Authority.Span[..8]);
        return new(
            "PostgreSQL", new Secret(server.ConnectionString), $"decisions-{cluster}-{member.Stored.Journal}",
            new Fact("server", $"{server.Host}:{server.Port}"));
    }

    /// <summary>Whether the database was too slow, as opposed to having rejected the request.</summary>
    public static bool IsTimeout(Exception? failure) => failure is not null
        && (failure is TimeoutException or OperationCanceledException or Akka.Persistence.RecoveryTimedOutException
            || failure is SqliteException { SqliteErrorCode: SqliteBusy } || IsTimeout(failure.InnerException));

    /// <summary>Fails if the database refuses connections. It need not have its tables yet.</summary>
    public Task PingAsync() => QueryAsync(Provider == Sqlite ? "select count(*) from sqlite_master" : "select 1");

    /// <summary>Counts the rows that a recovery needs, using the index, to detect writes that the database has lost.
    /// Akka's own queries do not suit this: the highest sequence number hides a loss once a later event has been
    /// stored, and the only other query is a replay.</summary>
    /// <returns>The number of events after the snapshot up to the last event, plus 1 if the snapshot exists.</returns>
    public Task<long> CountRowsAsync(long snapshot, long lastEvent) => QueryAsync(
        """
        select (select count(*) from snapshot where persistence_id = @id and sequence_number = @snapshot)
            + (select count(*) from journal
                where persistence_id = @id and sequence_number > @snapshot and sequence_number <= @last)
        """,
        ("id", Id), ("snapshot", snapshot), ("last", lastEvent));

    /// <summary>Clears the connection pool. After a failover, the next write would otherwise fail on a connection to
    /// the former server.</summary>
    public void CloseIdleConnections()
    {
        if (Provider == Sqlite) return;
        using var pooled = new NpgsqlConnection(Connection.Reveal());
        NpgsqlConnection.ClearPool(pooled);
    }

    private async Task<long> QueryAsync(string text, params (string Name, object Value)[] parameters)
    {
        await using var connection = CreateConnection();
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = text;
        command.CommandTimeout = AnswerWithinSeconds;
        foreach (var (name, value) in parameters)
        {
            var parameter = command.CreateParameter();
            parameter.ParameterName = name;
            parameter.Value = value;
            command.Parameters.Add(parameter);
        }

        return Convert.ToInt64(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture);
    }

    /// <summary>Creates an unpooled connection, so that it reaches the same server as a restarted writer
    /// would.</summary>
    private DbConnection CreateConnection()
    {
        var text = Connection.Reveal();
        if (Provider == Sqlite)
            return new SqliteConnection(new SqliteConnectionStringBuilder(text) { Pooling = false }.ToString());
        var server = new NpgsqlConnectionStringBuilder(text) { Pooling = false, Timeout = AnswerWithinSeconds };
        return new NpgsqlConnection(server.ConnectionString);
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
                // libpq spells these two parameters differently from Npgsql.
                server[name == "sslrootcert" ? "Root Certificate" : name] =
                    name == "sslmode" ? value.Replace("-", "", StringComparison.Ordinal) : value;
            }

            return server;
        }
        catch (Exception malformed) when (malformed is ArgumentException or FormatException or KeyNotFoundException)
        {
            // Omit the original message, which may quote the password.
            throw new EnrolmentException(
                "--cluster.database is invalid: use the form postgres://user:password@host:5432/weir?sslmode=require");
        }
    }
}
