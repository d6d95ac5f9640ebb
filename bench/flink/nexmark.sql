-- The queries of queries/nexmark in Flink SQL. Each returns the same columns in the same order.
--
-- Flink's interval join needs constant bounds. No generated auction lasts longer than a second, so
-- q04, q06 and q09 add that bound. Without it, Flink would keep every bid in its state.

-- q00
SELECT auction, bidder, price, `dateTime`, extra FROM bid;

-- q01
SELECT auction, bidder, price * 0.908 AS price, `dateTime`, extra FROM bid;

-- q02
SELECT auction, price FROM bid WHERE MOD(auction, 123) = 0;

-- q03
SELECT p.name, p.city, p.state, a.id
FROM auction a JOIN person p ON p.id = a.seller
WHERE a.category = 10 AND upper(p.state) IN ('OR', 'ID', 'CA');

-- q04
SELECT category, sum(best) / count(*) AS average
FROM (
    SELECT a.category, max(b.price) AS best
    FROM auction a JOIN bid b ON b.auction = a.id AND CAST(b.`dateTime` AS TIMESTAMP(3)) <= a.expires
        AND b.`dateTime` BETWEEN a.`dateTime` AND a.`dateTime` + INTERVAL '1' SECOND
    GROUP BY a.id, a.category
)
GROUP BY category;

-- q05
-- A window join, because a window top-n supports only row_number(), which would drop ties.
WITH counts AS (
    SELECT auction, count(*) AS num, window_start, window_end
    FROM TABLE(HOP(TABLE bid, DESCRIPTOR(`dateTime`), INTERVAL '2' SECOND, INTERVAL '10' SECOND))
    GROUP BY auction, window_start, window_end
)
SELECT c.auction, c.num, c.window_start AS starttime, c.window_end AS endtime
FROM counts c
JOIN (SELECT max(num) AS most, window_start, window_end FROM counts GROUP BY window_start, window_end) m
ON c.window_start = m.window_start AND c.window_end = m.window_end AND c.num = m.most;

-- q06
SELECT seller, sum(best) / count(*) AS avg_price
FROM (
    SELECT *, row_number() OVER (PARTITION BY seller ORDER BY expires DESC, id DESC) AS place
    FROM (
        SELECT a.id, a.seller, a.expires, max(b.price) AS best
        FROM auction a JOIN bid b ON b.auction = a.id AND CAST(b.`dateTime` AS TIMESTAMP(3)) <= a.expires
            AND b.`dateTime` BETWEEN a.`dateTime` AND a.`dateTime` + INTERVAL '1' SECOND
        GROUP BY a.id, a.seller, a.expires
    )
)
WHERE place <= 10
GROUP BY seller;

-- q07
-- A window join, as in q05.
SELECT b.auction, b.bidder, b.price, b.`dateTime`, b.extra
FROM (SELECT * FROM TABLE(TUMBLE(TABLE bid, DESCRIPTOR(`dateTime`), INTERVAL '10' SECOND))) b
JOIN (
    SELECT max(price) AS highest, window_start, window_end
    FROM TABLE(TUMBLE(TABLE bid, DESCRIPTOR(`dateTime`), INTERVAL '10' SECOND))
    GROUP BY window_start, window_end
) m
ON b.window_start = m.window_start AND b.window_end = m.window_end AND b.price = m.highest;

-- q08
SELECT p.id, p.name, p.window_start AS starttime
FROM (
    SELECT id, name, window_start, window_end
    FROM TABLE(TUMBLE(TABLE person, DESCRIPTOR(`dateTime`), INTERVAL '10' SECOND))
    GROUP BY id, name, window_start, window_end
) p
JOIN (
    SELECT seller, window_start, window_end
    FROM TABLE(TUMBLE(TABLE auction, DESCRIPTOR(`dateTime`), INTERVAL '10' SECOND))
    GROUP BY seller, window_start, window_end
) a
ON a.seller = p.id AND a.window_start = p.window_start AND a.window_end = p.window_end;

-- q09
SELECT id, itemName, description, initialBid, reserve, opened, expires, seller, category, extra,
    auction, bidder, price, bid_dateTime, bid_extra
FROM (
    SELECT *, row_number() OVER (PARTITION BY id ORDER BY price DESC, bid_dateTime, bid_extra) AS place
    FROM (
        SELECT a.id, a.itemName, a.description, a.initialBid, a.reserve, CAST(a.`dateTime` AS TIMESTAMP(3)) AS opened,
            a.expires, a.seller, a.category, a.extra, b.auction, b.bidder, b.price,
            CAST(b.`dateTime` AS TIMESTAMP(3)) AS bid_dateTime, b.extra AS bid_extra
        FROM auction a JOIN bid b ON b.auction = a.id AND CAST(b.`dateTime` AS TIMESTAMP(3)) <= a.expires
            AND b.`dateTime` BETWEEN a.`dateTime` AND a.`dateTime` + INTERVAL '1' SECOND
    )
)
WHERE place = 1;

-- q10
SELECT auction, bidder, price, `dateTime`, extra,
    DATE_FORMAT(`dateTime`, 'yyyy-MM-dd') AS dt, DATE_FORMAT(`dateTime`, 'HH:mm') AS hm
FROM bid;

-- q11
SELECT bidder, count(*) AS bid_count, window_start, window_end
FROM TABLE(SESSION(TABLE bid PARTITION BY bidder, DESCRIPTOR(`dateTime`), INTERVAL '10' SECOND))
GROUP BY bidder, window_start, window_end;

-- q12
SELECT bidder, count(*) AS bid_count, window_start, window_end
FROM TABLE(TUMBLE(TABLE bid, DESCRIPTOR(`dateTime`), INTERVAL '10' SECOND))
GROUP BY bidder, window_start, window_end;

-- q13
SELECT b.auction, b.bidder, b.price, b.`dateTime`, s.`value`
FROM (SELECT *, MOD(auction, CAST(10000 AS BIGINT)) AS side_key, PROCTIME() AS arrival FROM bid) b
JOIN side_input FOR SYSTEM_TIME AS OF b.arrival AS s ON s.`key` = b.side_key;

-- q14
SELECT auction, bidder, price * 0.908 AS price,
    CASE
        WHEN HOUR(`dateTime`) BETWEEN 8 AND 18 THEN CAST('dayTime' AS STRING)
        WHEN HOUR(`dateTime`) <= 6 OR HOUR(`dateTime`) >= 20 THEN 'nightTime'
        ELSE 'otherTime'
    END AS bidTimeType,
    `dateTime`, extra, CHAR_LENGTH(extra) - CHAR_LENGTH(REPLACE(extra, 'c', '')) AS c_counts
FROM bid
WHERE price * 0.908 > 1000000 AND price * 0.908 < 50000000;

-- q15
SELECT
    DATE_FORMAT(`dateTime`, 'yyyy-MM-dd'),
    count(*),
    count(*) FILTER (WHERE price < 10000),
    count(*) FILTER (WHERE price >= 10000 AND price < 1000000),
    count(*) FILTER (WHERE price >= 1000000),
    count(DISTINCT bidder),
    count(DISTINCT bidder) FILTER (WHERE price < 10000),
    count(DISTINCT bidder) FILTER (WHERE price >= 10000 AND price < 1000000),
    count(DISTINCT bidder) FILTER (WHERE price >= 1000000),
    count(DISTINCT auction),
    count(DISTINCT auction) FILTER (WHERE price < 10000),
    count(DISTINCT auction) FILTER (WHERE price >= 10000 AND price < 1000000),
    count(DISTINCT auction) FILTER (WHERE price >= 1000000)
FROM bid
GROUP BY DATE_FORMAT(`dateTime`, 'yyyy-MM-dd');

-- q16
SELECT
    channel,
    DATE_FORMAT(`dateTime`, 'yyyy-MM-dd'),
    max(DATE_FORMAT(`dateTime`, 'HH:mm')),
    count(*),
    count(*) FILTER (WHERE price < 10000),
    count(*) FILTER (WHERE price >= 10000 AND price < 1000000),
    count(*) FILTER (WHERE price >= 1000000),
    count(DISTINCT bidder),
    count(DISTINCT bidder) FILTER (WHERE price < 10000),
    count(DISTINCT bidder) FILTER (WHERE price >= 10000 AND price < 1000000),
    count(DISTINCT bidder) FILTER (WHERE price >= 1000000),
    count(DISTINCT auction),
    count(DISTINCT auction) FILTER (WHERE price < 10000),
    count(DISTINCT auction) FILTER (WHERE price >= 10000 AND price < 1000000),
    count(DISTINCT auction) FILTER (WHERE price >= 1000000)
FROM bid
GROUP BY channel, DATE_FORMAT(`dateTime`, 'yyyy-MM-dd');

-- q17
SELECT
    auction,
    DATE_FORMAT(`dateTime`, 'yyyy-MM-dd'),
    count(*),
    count(*) FILTER (WHERE price < 10000),
    count(*) FILTER (WHERE price >= 10000 AND price < 1000000),
    count(*) FILTER (WHERE price >= 1000000),
    min(price), max(price), sum(price) / count(*), sum(price)
FROM bid
GROUP BY auction, DATE_FORMAT(`dateTime`, 'yyyy-MM-dd');

-- q18
-- A top-1, because the deduplication operator cannot break ties between equal timestamps.
SELECT auction, bidder, price, channel, url, `dateTime`, extra
FROM (
    SELECT *,
        row_number() OVER (PARTITION BY bidder, auction ORDER BY `dateTime` DESC, price DESC, extra DESC) AS place
    FROM bid
)
WHERE place = 1;

-- q19
SELECT *
FROM (SELECT *, row_number() OVER (PARTITION BY auction ORDER BY price DESC, `dateTime`, extra) AS place FROM bid)
WHERE place <= 10;

-- q20
SELECT b.auction, b.bidder, b.price, b.channel, b.url, CAST(b.`dateTime` AS TIMESTAMP(3)) AS bid_dateTime,
    b.extra AS bid_extra, a.itemName, a.description, a.initialBid, a.reserve,
    CAST(a.`dateTime` AS TIMESTAMP(3)) AS auction_dateTime, a.expires, a.seller, a.category, a.extra AS auction_extra
FROM bid b JOIN auction a ON a.id = b.auction
WHERE a.category = 10;

-- q21
SELECT *
FROM (
    SELECT auction, bidder, price, channel,
        CASE lower(channel)
            WHEN 'apple' THEN '0'
            WHEN 'google' THEN '1'
            WHEN 'facebook' THEN '2'
            WHEN 'baidu' THEN '3'
            ELSE REGEXP_EXTRACT(url, '(&|^)channel_id=([^&]*)', 2)
        END AS channel_id
    FROM bid
)
WHERE channel_id <> '';

-- q22
SELECT auction, bidder, price, channel,
    SPLIT_INDEX(url, '/', 3) AS dir1, SPLIT_INDEX(url, '/', 4) AS dir2, SPLIT_INDEX(url, '/', 5) AS dir3
FROM bid;
