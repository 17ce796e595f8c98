<?php

// Ends the program unless a result is the expected one.

declare(strict_types=1);

function check(mixed $result, mixed $expected): void
{
    if ($result !== $expected) {
        throw new RuntimeException('expected ' . json_encode($expected) . ', but got ' . json_encode($result));
    }
}
