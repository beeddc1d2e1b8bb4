using Weir.Node.Watch.Alerting.Rules;
using Weir.Routing.Pipeline.Secrets;

namespace Weir.Node.Tests.Watch.Alerting;

public sealed class MaskedSecretTests
{
    [Theory]
    [InlineData("503 for url: http://pay:81/a?api_key=§&id=7", "abc")]
    [InlineData("POST user%5Bpassword%5D=§&id=7", "abc")]
    [InlineData("<user>ann</user><password>§</password> expected <token> here", "abc")]
    [InlineData("""<wsse:Password Type="text">§</wsse:Password>""", "abc")]
    [InlineData("""{"authorization":"§","accept":"*/*"}""", "Bearer abc")]
    [InlineData("""{"Set-Cookie":["§"],"n":1}""", "a=b; c=\\\"d\\\"")]
    [InlineData("""{"log":"{\"password\":\"§\",\"n\":1}"}""", "two words")]
    [InlineData("{'client_secret': '§', 'n': 1}", "two words")]
    [InlineData("{\"password\"=>\"§\"}", "grüße")]
    [InlineData("Cookie: §\nHost: a", "a=b; c=d")]
    [InlineData("map[Authorization:[§] Host:[a]]", "Basic abc")]
    [InlineData("X-Api-Key: § was rejected", "abc")]
    [InlineData("Server=db;Pwd=§;Port=1", "abc")]
    [InlineData("mysqldump --password § shop", "abc")]
    [InlineData("postgres://ann:§@db/shop", "a@b")]
    [InlineData("postgres://ann:§…", "hunt")]
    [InlineData("§ is revoked", "xoxb-" + "example-example")]
    [InlineData("TokenExpiredError: invalid token: expired at check (/app/auth.js:12:5) http://db:5432", "")]
    [InlineData("KeyError: 'password', max_tokens=5 author=ann password authentication failed", "")]
    [InlineData("['restic', '--password', '§', 'backup']", "two words")]
    [InlineData("[\"app\",\"--api-key\",\"§\"]", "abc")]
    [InlineData("app --token '§' run", "abc")]
    [InlineData("['mysqldump', '-P3306', '-p§', 'shop']", "abc")]
    [InlineData("mysql -u root -p§ shop", "abc")]
    [InlineData("sshpass -p § ssh web", "abc")]
    [InlineData("docker login -u ann -p § hub", "abc")]
    [InlineData("['redis-cli', '-a', '§', 'ping']", "abc")]
    [InlineData("sqlcmd -U sa -P §", "abc")]
    [InlineData("ldapsearch -x -w §", "abc")]
    [InlineData("keytool -storepass § -list", "abc")]
    [InlineData("openssl rsa -passin pass:§", "abc")]
    [InlineData("curl -sf -u ann:§ http://a/", "abc")]
    [InlineData("['curl', '--user', 'ann:§']", "abc")]
    [InlineData("ALTER ROLE ann PASSWORD '§'", "abc")]
    [InlineData("open shop:§@tcp(db:3306)/shop", "a@b")]
    [InlineData("open shop:§@db:5432/shop", "abc")]
    [InlineData("jdbc:oracle:thin:shop/§@db", "abc")]
    [InlineData("https://§@errors.example/7", "0123456789abcdef0123")]
    [InlineData("url: /services/T00000000/§ (Caused by", "B00000000/abc")]
    [InlineData("url: /bot1234567890:§…", "AAbc")]
    [InlineData("/api/webhooks/123456789012345678/§", "abc")]
    [InlineData("POST http://chat/hooks/§ 500", "x7k2m9q4w8e1r5t3y6u0")]
    [InlineData("invalid password: § for ann", "letmein")]
    [InlineData("cannot log in with password: § for user ann", "letmein")]
    [InlineData("failed to check authorization: §", "bearer abc was rejected")]
    [InlineData("password: §", "no-more-secrets")]
    [InlineData("authorization: denied, Cookie: §", "a=b")]
    [InlineData("failed to check authorization: dial tcp 10.0.0.1:443: refused", "")]
    [InlineData("Access denied for user 'ann'@'db' (using password: YES)", "")]
    [InlineData("failed to hash password: bcrypt: cost is too high", "")]
    [InlineData("failed to fetch token: 401 Unauthorized", "")]
    [InlineData("authorization: token expired", "")]
    [InlineData("open /etc/passwd: permission denied", "")]
    [InlineData("--password is required", "")]
    [InlineData("mkdir -p /a; ssh -p 22 web; docker run -u 1000:1000 -p 80:80 app:1@sha256:12ab", "")]
    [InlineData("['mysql', '-p', 'shop', '--port=3306']", "")]
    [InlineData("POST /webhooks/subscription_payment_failed 500", "")]
    public void Only_the_secret_is_masked(string text, string secret) =>
        Assert.Equal(text.Replace("§", "***"), SecretMask.Apply(text.Replace("§", secret)));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_part_of_a_notification_has_the_secret(bool isNew)
    {
        var fleet = new SimulatedFleet(new AlertingOptions
        {
            Rules = [new() { Name = "Errors", Filter = "level>=error", IsNew = isNew }],
            Receivers = [SimulatedFleet.Receiver("ntfy")],
        });
        fleet.Write(0, ["INFO started"]);
        fleet.Run(30);
        fleet.Time.Advance(TimeSpan.FromHours(2));
        fleet.Run(30);

        fleet.Write(0, ["ERROR no answer from http://pay/?api_key=hunter2"]);
        fleet.Run(30);

        var alert = Assert.Single(Assert.Single(fleet.Sent).Alerts);
        Assert.Contains("api_key=***", alert.Example);
        Assert.DoesNotContain("hunter2", $"{alert}");
    }
}
