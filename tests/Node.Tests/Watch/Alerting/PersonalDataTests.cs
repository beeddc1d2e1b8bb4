using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Receivers;
using Weir.Node.Watch.Alerting.Rules;

namespace Weir.Node.Tests.Watch.Alerting;

public sealed class PersonalDataTests
{
    [Theory]
    [InlineData("declined for § of user 4711", "jane.doe+shop@mail.example.co.uk", "<email>")]
    [InlineData("no mailbox <§>: 550", "jürgen@müller.example", "<email>")]
    [InlineData("unknown user '§'", "o'brien@example.com", "<email>")]
    [InlineData("cannot write to §.", "jane@example.com", "<email>")]
    [InlineData("GET /login?user=§&next=/cart", "jane%40example.com", "<email>")]
    [InlineData("{\"to\":\"§\"}", "jane\\u002Bshop@example.com", "<email>")]
    [InlineData("GET mailto:§ failed", "jane@example.com", "<email>")]
    [InlineData("unknown user §…", "jane.doe@exa", "<email>")]
    [InlineData("card § expires 12/29", "4111 1111 1111 1111", "<card>")]
    [InlineData("order 4711 § 12/29", "5500-0000-0000-0004", "<card>")]
    [InlineData("pan=§,", "4111111111111112", "<card>")]
    [InlineData("card_§", "2223003122003222", "<card>")]
    [InlineData("amex §", "3782 822463 10005", "<card>")]
    [InlineData("(17, jane, §, null)", "$2b$12$abcdefghijklmnopqrstuvABCDEFGHIJKLMNOPQRSTUV012345", "<hash>")]
    [InlineData("'§', 'x'", "$argon2id$v=19$m=65536,t=3,p=4$c29tZXNhbHQ$RdescudvJCsgt3ub+b+dWRWJTmaaJObG", "<hash>")]
    [InlineData("got § for", "$6$rounds=5000$salt$abc./def", "<hash>")]
    [InlineData("(§)", "pbkdf2_sha256$600000$saltsalt$aGFzaGhhc2g=", "<hash>")]
    [InlineData("is §", "{SSHA}c2FsdHNhbHRzYWx0", "<hash>")]
    [InlineData("GET /reset/§ failed with 500", "Zk3Lm9Qw7Rt2Yx8Vb5Nc1Hd4", "<token>")]
    [InlineData("GET /invite/§/accept", "x7_Kq-9ZrT2_bW-4nYc8LmD0", "<token>")]
    [InlineData("GET /confirm/§", "3f2504e0-4f89-41d3-9a0c-0305e82c3301", "<token>")]
    [InlineData("/reset/MQ/c3k2xm-§/", "5f1d3a9be07c44d2a1b6c8e9f0a7d3b2", "<token>")]
    [InlineData("invalid reset_password_confirmation_request_§", "Zk3Lm9Qw7Rt2Yx8Vb5", "<token>")]
    public void Only_the_personal_data_is_replaced(string text, string value, string placeholder) =>
        Assert.Equal(text.Replace("§", placeholder), PersonalDataMask.Apply(text.Replace("§", value)));

    [Theory]
    [InlineData("System.NullReferenceException at X509Certificate2Collection.Import(Byte[] data) in Cart.cs:line 42")]
    [InlineData("HTTPSConnectionPool(host='db-1.eu-west-1.example.com', port=443): SSLCertVerificationError")]
    [InlineData("getUserByIdOrFail: ERR_SSL_WRONG_VERSION_NUMBER, TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256")]
    [InlineData("pod checkout-7d9f8b6c5d-x2x4z on ip-10-0-12-234.ec2.internal, container 3f2504e04f89")]
    [InlineData("/go/pkg/mod/github.com/gin-gonic/gin@v1.9.1/context.go:174 +0x2b")]
    [InlineData("at java.base@17.0.2/java.lang.Thread.run, Cart$1$Item, Order@1b6d3586, CheckoutService$$Lambda$12")]
    [InlineData("openvpn@office.service failed; git@github.com:shop/api.git; ssh://deploy@build.example.com")]
    [InlineData("Access denied for user 'app'@'10.0.0.7', and for root@localhost")]
    [InlineData("ts=1799182408123456789 ms=1799182408123 migration 20270105205328 ratio 0.4111111111111111")]
    [InlineData("2027-01-05T20:53:28.123456789Z status 503 after 30000 ms, $5.99, order 4392")]
    public void The_cause_of_an_error_stays(string text) => Assert.Equal(text, PersonalDataMask.Apply(text));

    [Theory]
    [InlineData("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789", 32)]
    [InlineData("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_", 43)]
    [InlineData("abcdefghijklmnopqrstuvwxyz0123456789", 32)]
    [InlineData("0123456789abcdef", 24)]
    public void Nearly_all_random_strings_are_replaced(string alphabet, int length)
    {
        var random = new Random(7);
        var tokens = Enumerable.Range(0, 1000).Select(_ => random.GetString(alphabet, length));

        Assert.InRange(tokens.Count(token => PersonalDataMask.Apply(token) == token), 0, 20);
    }

    [Theory]
    [InlineData("user §night_oncall", "@")]
    [InlineData("x-§bob and (§ann), §**all**", "@")]
    [InlineData("to§channel", "@")]
    [InlineData("§users/all> §at>Ann</at> §!here>", "<")]
    [InlineData("getty@tty1.service, 3 @ 5, <html>, weir lanes resume @endpoint-e089b49eb80f", "@")]
    public void A_mention_is_broken_once(string text, string sign)
    {
        var broken = MessageText.BreakMentions(text.Replace("§", sign));

        Assert.Equal(text.Replace("§", sign + "\u200b"), broken);
        Assert.Equal(broken, MessageText.BreakMentions(broken));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_part_of_a_notification_has_personal_data_but_the_alert_in_Weir_does(bool isNew)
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

        fleet.Write(0, ["ERROR declined for jane@example.com with 4111 1111 1111 1111"]);
        fleet.Run(30);

        var alert = Assert.Single(Assert.Single(fleet.Sent).Alerts);
        Assert.Contains("declined for <email> with <card>", alert.Example);
        Assert.DoesNotMatch("jane|4111 1111", $"{alert}");
        Assert.Contains("jane@example.com", $"{fleet.Snapshot}");
    }
}
